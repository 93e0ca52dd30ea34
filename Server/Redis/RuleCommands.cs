using System.Text;
using Throttle.Core;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Server.Access;
using Throttle.Server.Audit;
using Throttle.Server.Http;

namespace Throttle.Server.Redis;

/// <summary><c>THROTTLE.…</c>: commands for the node's own rules, by a rule and a key or by attributes.</summary>
internal static class RuleCommands
{
    private const int MaxByKey = 4;

    /// <summary>
    /// <c>THROTTLE.ACQUIRE rule key [cost] [ID id]</c>, or <c>ATTR … [COST n] [WAIT ms] [ID id]</c>. With a wait, the answer comes when the permits may
    /// be used.
    /// </summary>
    public static ValueTask AcquireAsync(RedisSession session) => TakeAsync(session, isHold: false);

    /// <summary>Reads a valid <c>THROTTLE.ACQUIRE</c> without an id or a wait. <see cref="AcquireAsync"/> answers any other, in its turn.</summary>
    public static bool TryReadPlain(RedisSession session, out ThrottleRequest request)
    {
        try
        {
            request = Read(session, isReturn: false).Request;
            return request is { Id: null, MaxWait.Ticks: 0 };
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            request = default;
            return false;
        }
    }

    /// <summary><c>THROTTLE.HOLD</c>, with the arguments of <c>THROTTLE.ACQUIRE</c>. Without an id, the server makes one.</summary>
    public static ValueTask HoldAsync(RedisSession session) => TakeAsync(session, isHold: true);

    /// <summary><c>THROTTLE.PEEK rule key</c>, or <c>ATTR … [COST n] [WAIT ms]</c>.</summary>
    public static async ValueTask PeekAsync(RedisSession session)
    {
        if (AttributeArguments.AreNamed(session.Arguments))
        {
            var (request, _) = Read(session, isReturn: false);
            DecisionReply.Write(session.Writer, await session.Front.Throttle.PeekAsync(request, CancellationToken.None).ConfigureAwait(false), isPeek: true);
            return;
        }

        var (rule, key) = ReadBucket(session, session.Arguments.Count, MaxByKey - 1);
        var said = await session.Front.Throttle.InspectAsync(rule, key, CancellationToken.None).ConfigureAwait(false);
        DecisionReply.Write(session.Writer, said ?? throw NoSuchRule(session, rule));
    }

    /// <summary><c>THROTTLE.PAUSE rule key ms</c>, or <c>ATTR … ms</c>: returns the milliseconds until the pause ends, or 0 if nothing is paused.</summary>
    public static async ValueTask PauseAsync(RedisSession session)
    {
        var count = session.Arguments.Count - 1;
        var request = AttributeArguments.AreNamed(session.Arguments)
            ? Checked(session, AttributeArguments.Read(session.Arguments, mayWait: false, mayBePast: false, trailing: 1)).Request
            : count < MaxByKey ? ReadByKey(session, count)
            : throw new RedisException(RedisCommands.Find(session.Arguments[0])!.WrongArity);
        var duration = TimeSpan.FromMilliseconds(RedisNumber.Read(session.Arguments[count], "ms", 0, Limits.MaxPeriodTicks / TimeSpan.TicksPerMillisecond));
        var state = await session.Front.Throttle.PauseAsync(request, duration, CancellationToken.None).ConfigureAwait(false);
        session.Writer.Integer(CallOutcomes.FailureOf(state) is { } failure ? throw Failed(failure, id: null) : DecisionReply.MillisecondsUp(state.RetryAfter));
    }

    /// <summary>
    /// <c>THROTTLE.RETURN rule key [cost] [AT seconds] [ID id]</c>, <c>ATTR … [COST n] [AT seconds] [ID id]</c>, or <c>LEASE lease</c>.
    /// </summary>
    /// <remarks>The first two forms can end with <c>PAID-BY rule</c>.</remarks>
    public static async ValueTask ReturnAsync(RedisSession session)
    {
        if (NamesLease(session.Arguments))
        {
            var lease = RedisText.Of(session.Arguments[2], "lease");
            var wasHeld = await OfLeaseAsync(session.Front.Throttle.EndLeaseOrThrowAsync, lease, session).ConfigureAwait(false);
            session.Writer.Integer(wasHeld ? 1 : 0);
            return;
        }

        var read = Read(session, isReturn: true);
        var (request, at) = read;
        if (read.PaidBy is not null)
        {
            session.CheckRules(request with { Rule = read.PaidBy });
        }

        if (request.Rule is { } rule)
        {
            RefuseLeases(session, rule);
        }

        var (state, id) = await session.Front.Admin
            .ReturnAsync(NoteOf(session), request with { Id = null }, at, request.Id?.Text, read.PaidBy).ConfigureAwait(false);
        if (CallOutcomes.FailureOf(state) is { } failure)
        {
            throw Failed(failure, id);
        }

        if (state.IsReturned || id is null)
        {
            Write(session, request, state);
        }
        else
        {
            DecisionReply.Write(session.Writer, state, isEmptyRefund: true);
        }
    }

    /// <summary>Whether <c>THROTTLE.RETURN</c> names a lease. A lease proves that its holder took the permits.</summary>
    public static bool NamesLease(RespParser arguments) => arguments.Count == 3 && Ascii.EqualsIgnoreCase(arguments[1], "LEASE"u8);

    /// <summary><c>THROTTLE.RENEW lease</c>: returns the new end in seconds since 1970, or null if the lease has ended.</summary>
    public static async ValueTask RenewAsync(RedisSession session)
    {
        var lease = RedisText.Of(session.Arguments[1], "lease");
        if (await OfLeaseAsync(session.Front.Throttle.RenewLeaseOrThrowAsync, lease, session).ConfigureAwait(false) is { } endsAt)
        {
            DecisionReply.WriteInstant(session.Writer, endsAt);
        }
        else
        {
            session.Writer.Null();
        }
    }

    /// <summary>
    /// <c>THROTTLE.SETTLE hold cost</c>: returns the permits that stay taken, by rule, or null for a rule that does not know the hold. The answer
    /// to a repeat ends with the entry <c>_repeated</c>, which no rule can have as its id.
    /// </summary>
    public static async ValueTask SettleAsync(RedisSession session)
    {
        var hold = RedisText.Of(session.Arguments[1], "hold");
        var cost = RedisNumber.Read(session.Arguments[2], "cost", 0, Limits.MaxPermits);
        var settled = await OfLeaseAsync((text, stop) => session.Front.Throttle.SettleAsync(text, cost, default, stop), hold, session).ConfigureAwait(false);
        var isRepeated = settled.OrThrow().IsRepeated();
        session.Writer.Map(settled.Count + (isRepeated ? 1 : 0));
        foreach (var rule in settled)
        {
            session.Writer.Bulk(rule.Rule.Id);
            if (rule.Settlement is { } settlement)
            {
                session.Writer.Integer(settlement.Charged);
            }
            else
            {
                session.Writer.Null();
            }
        }

        if (isRepeated)
        {
            session.Writer.Bulk("_repeated"u8);
            session.Writer.Integer(1);
        }
    }

    /// <summary>
    /// <c>THROTTLE.RESET rule key [ID id]</c>: returns 1 if the bucket was in use, and 0 otherwise. With an id, the answer is a map with
    /// <c>reset</c> and <c>repeated</c>.
    /// </summary>
    public static async ValueTask ResetAsync(RedisSession session)
    {
        var (id, count) = ReadId(session.Arguments);
        var (rule, key) = ReadBucket(session, count, MaxByKey - 1);
        id?.Check();
        try
        {
            var (wasUsed, isRepeated) = await session.Front.Admin.ResetAsync(NoteOf(session), rule, key, id?.Text).ConfigureAwait(false) ?? throw NoSuchRule(session, rule);
            if (id is null)
            {
                session.Writer.Integer(wasUsed ? 1 : 0);
                return;
            }

            session.Writer.Map(2);
            session.Writer.Bulk("reset"u8);
            session.Writer.Integer(wasUsed ? 1 : 0);
            session.Writer.Bulk("repeated"u8);
            session.Writer.Integer(isRepeated ? 1 : 0);
        }
        catch (FailureException e)
        {
            throw Failed(e.Failure, id?.Text);
        }
    }

    private static async ValueTask TakeAsync(RedisSession session, bool isHold)
    {
        var (request, _) = Read(session, isReturn: false);
        if (isHold)
        {
            request = request.Cost > 0
                ? request with { Id = new(request.Id?.Text ?? $"{Guid.NewGuid()}") { IsHold = true } }
                : throw new RedisException($"ERR The cost of a hold is 0; use 1 to {Limits.MaxPermits}.");
        }

        if (session.IsExecuting)
        {
            // Like a blocking command of Redis, this one does not wait inside a transaction.
            request = request with { MaxWait = TimeSpan.Zero };
        }

        if (request.MaxWait > TimeSpan.Zero)
        {
            // Send the answers to earlier commands before this one waits.
            await session.FlushAsync().ConfigureAwait(false);
        }

        Write(session, request, await session.Front.Waiting.AcquireAsync(request, Until(session, request)).ConfigureAwait(false));
    }

    /// <summary>Reads a request by attributes, or by a rule and a key.</summary>
    private static AttributeArguments Read(RedisSession session, bool isReturn)
    {
        if (!AttributeArguments.AreNamed(session.Arguments))
        {
            var paidBy = isReturn ? ReadLast(session.Arguments, session.Arguments.Count, "PAID-BY") : null;
            var (id, count) = ReadId(session.Arguments, trailing: paidBy is null ? 0 : 2);
            var at = isReturn ? ReadAt(session.Arguments, count) : null;
            var request = ReadByKey(session, at is null ? count : count - 2);
            return new(request with { Id = id }, at) { PaidBy = paidBy };
        }

        // Callers that know no overflow may have an attribute of that name.
        var mayNamePayer = isReturn && session.Front.Rules.Current is { HasOverflow: true } or { PastOverflows.Count: > 0 };
        var read = AttributeArguments.Read(session.Arguments, mayWait: !isReturn, mayBePast: isReturn, mayNamePayer: mayNamePayer);
        return Checked(session, read);
    }

    private static AttributeArguments Checked(RedisSession session, AttributeArguments read)
    {
        KeyLength.Check(session.Front.Rules.Current, read.Request.Attributes, "");
        session.CheckRules(read.Request);
        return read;
    }

    private static RedisException Failed(Failure failure, string? id) => new($"TRYAGAIN {failure} {CallOutcomes.AdviceFor(failure, id)}");

    private static EditNote NoteOf(RedisSession session) => new(session.Token?.Name ?? AccessToken.LocalName);

    /// <remarks>
    /// Only a waiting command is cancelled when the client disconnects. Earlier commands run to their end, because a client that has only
    /// stopped sending still reads the answers.
    /// </remarks>
    private static CancellationToken Until(RedisSession session, in ThrottleRequest request) =>
        request.MaxWait > TimeSpan.Zero ? session.Waiting : CancellationToken.None;

    private static (string Rule, string Key) ReadBucket(RedisSession session, int count, int maxArguments)
    {
        if (count > maxArguments)
        {
            throw new RedisException(RedisCommands.Find(session.Arguments[0])!.WrongArity);
        }

        var key = RedisText.Of(session.Arguments[2], "key");
        KeyLength.Check(key, "The key");
        return (RedisText.Of(session.Arguments[1], "rule"), key);
    }

    /// <summary>Reads <c>[ID id]</c> at the end of a command.</summary>
    /// <returns>The id, or null; and the number of the other arguments.</returns>
    private static (RequestId? Id, int Count) ReadId(RespParser arguments, int trailing = 0)
    {
        var count = arguments.Count - trailing;
        return ReadLast(arguments, count, "ID") is { } id ? (new(id), count - 2) : (null, count);
    }

    /// <summary>Reads <c>[AT seconds]</c> at the end of the first <paramref name="count"/> arguments.</summary>
    private static DateTimeOffset? ReadAt(RespParser arguments, int count) =>
        ReadLast(arguments, count, "AT") is null ? null : AttributeArguments.ReadInstant(arguments[count - 1]);

    /// <summary>Returns the value of an option that ends the first <paramref name="count"/> arguments, or null.</summary>
    private static string? ReadLast(RespParser arguments, int count, string option) =>
        count > MaxByKey && Ascii.EqualsIgnoreCase(arguments[count - 2], option) ? RedisText.Of(arguments[count - 1], option) : null;

    /// <summary>Reads <c>rule key [cost]</c>.</summary>
    private static ThrottleRequest ReadByKey(RedisSession session, int count)
    {
        var (rule, key) = ReadBucket(session, count, MaxByKey);
        if (session.Front.Rules.Current.IndexOf(rule) < 0)
        {
            throw NoSuchRule(session, rule);
        }

        var cost = count < MaxByKey ? 1 : RedisNumber.Read(session.Arguments[MaxByKey - 1], "cost", 0, Limits.MaxPermits);
        return new(default, cost) { Rule = rule, Key = key };
    }

    private static void RefuseLeases(RedisSession session, string rule)
    {
        var rules = session.Front.Rules.Current;
        if (rules.IndexOf(rule) is >= 0 and var index && rules.Rules[index].AllLimits.Any(limit => limit is ConcurrencySpec))
        {
            throw new RedisException($"ERR Rule '{rule}' grants leases; give its permits back with THROTTLE.RETURN LEASE and the lease of the answer.");
        }
    }

    public static void Write(RedisSession session, in ThrottleRequest request, Decision decision)
    {
        // A rule that is off makes no decision, and only a whole decision has a hold and an outcome.
        if (request.Rule is not null && decision is { Rules: [{ Error: not { IsOutcomeUnknown: true } } said], Hold: null, IsRepeated: false })
        {
            DecisionReply.Write(session.Writer, said);
        }
        else
        {
            DecisionReply.Write(session.Writer, decision, request.Id?.Text);
        }
    }

    private static async ValueTask<T> OfLeaseAsync<T>(
        Func<string, CancellationToken, ValueTask<T>> use, string lease, RedisSession session)
    {
        try
        {
            session.CheckProof(lease);
            return await use(lease, CancellationToken.None).ConfigureAwait(false);
        }
        catch (FormatException)
        {
            throw new RedisException($"ERR '{ApiProblem.Shorten(lease)}' is not a lease or a hold; use that of an allowed answer.");
        }
    }

    private static RedisException NoSuchRule(RedisSession session, string rule)
    {
        const int MostNamed = 10;
        var rules = session.Front.Rules.Current.Rules;
        var named = string.Join(", ", rules.Take(MostNamed).Select(r => r.Id)) + (rules.Length > MostNamed ? ", …" : "");
        return new($"ERR no such rule '{ApiProblem.Shorten(rule)}'; the rules are: {(named.Length == 0 ? "none" : named)}.");
    }
}
