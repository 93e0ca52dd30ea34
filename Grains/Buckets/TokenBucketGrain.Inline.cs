using Throttle.Core.Buckets;
using Throttle.Core.Failures;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Buckets;

/// <content>
/// A bucket whose limit comes with the calls. The grain creates a rule from the limit of the last call, so that the bucket behaves like any
/// other: in its durability, after a loss, and in a move to another silo. A restored bucket keeps its stored limit until a call brings
/// another one.
/// </content>
internal sealed partial class TokenBucketGrain
{
    private Rule? _present;

    public ValueTask<BucketReply> AskAsync(InlineCallWire call, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(call);
        var asked = Read(call);
        if (Rule is null && asked.Rule is null)
        {
            return AnswerUnnamedAsync(asked, cancellationToken);
        }

        Begin(asked.Rule);
        return Binding.IsReady(callersVersion: 0)
            ? Answer(asked, cancellationToken)
            : Binding.WhenReadyAsync(0, () => Answer(asked, cancellationToken), reply => reply, cancellationToken);
    }

    public ValueTask<BucketReply[]> AskEachAsync(InlineCallWire[] calls, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(calls);
        if (calls.Length == 0)
        {
            return new([]);
        }

        var asked = Array.ConvertAll(calls, Read);
        if (Rule is null && asked[0].Rule is null)
        {
            return AnswerEachUnnamedAsync(asked, cancellationToken);
        }

        Begin(asked[0].Rule);
        return AnswerEachWhenReadyAsync(asked, cancellationToken);
    }

    protected override object Terms => _present?.Limit ?? base.Terms;

    public override Rule? FindRule() => BucketGrainKey.IsInline(GrainKey) ? _present : base.FindRule();

    private InlineRequest Read(InlineCallWire call)
    {
        if (!BucketGrainKey.IsInline(GrainKey))
        {
            throw new ArgumentException($"The bucket '{GrainKey}' belongs to a rule; a call with its own limit needs another bucket.", nameof(call));
        }

        CheckPermits(call.Permits, least: 0);
        var action = call.ToAction();
        if (call.Limit is null && action is not (InlineAction.Look or InlineAction.Forget))
        {
            throw new ArgumentException($"{action} needs a limit; only {InlineAction.Look} and {InlineAction.Forget} work without one.", nameof(call));
        }

        return new(call.Limit is null ? null : RuleOf(call.Limit.ToSpec()), action, call.Permits);
    }

    private Rule RuleOf(LimiterSpec limit)
    {
        if (_present is { } present && present.Limit == limit)
        {
            return present;
        }

        var space = BucketGrainKey.Parse(GrainKey).RuleId;
        return new() { Id = InlineCall.CountedAs(space[1..]), Limit = Context.InlineLimits.Of(limit), OnChange = OnChange.KeepUse };
    }

    /// <summary>Sets the limit for the creation of the bucket, if it has none yet.</summary>
    private void Begin(Rule? rule)
    {
        if (Rule is null)
        {
            _present ??= rule!;
            Binding.Apply(_present);
        }
    }

    private ValueTask<BucketReply[]> AnswerEachWhenReadyAsync(InlineRequest[] asked, CancellationToken cancellationToken) => Binding.WhenReadyAsync(
        0,
        () => new ValueTask<BucketReply[]>(AnswerEachAsync(asked, cancellationToken)),
        reply => [.. Enumerable.Repeat(reply, asked.Length)],
        cancellationToken);

    private async ValueTask<BucketReply> AnswerUnnamedAsync(InlineRequest asked, CancellationToken cancellationToken) =>
        (await AnswerEachUnnamedAsync([asked], cancellationToken))[0];

    /// <summary>
    /// Answers calls of which the first has no limit, before this activation knows one. The bucket continues with its stored limit, if it has one.
    /// </summary>
    private async ValueTask<BucketReply[]> AnswerEachUnnamedAsync(InlineRequest[] asked, CancellationToken cancellationToken)
    {
        var (kept, error) = await FindLimitAsync(cancellationToken);
        if (error is not null)
        {
            return [.. Enumerable.Repeat(BucketReply.Failed(error, RulesVersion), asked.Length)];
        }

        if (Rule is not null || kept is not null)
        {
            Begin(kept is null ? null : RuleOf(kept));
            return await AnswerEachWhenReadyAsync(asked, cancellationToken);
        }

        var named = Array.FindIndex(asked, each => each.Rule is not null);
        BucketReply[] unnamed = [.. Enumerable.Repeat(new BucketReply(InlineCall.NoBucket, RulesVersion), named < 0 ? asked.Length : named)];
        if (named < 0)
        {
            return unnamed;
        }

        Begin(asked[named].Rule);
        return [.. unnamed, .. await AnswerEachWhenReadyAsync(asked[named..], cancellationToken)];
    }

    /// <summary>Returns the limit that the bucket had before this activation, if no call has set one here.</summary>
    /// <returns>The limit, or the reason why it could not be read.</returns>
    private async Task<(LimiterSpec? Limit, Failure? Error)> FindLimitAsync(CancellationToken cancellationToken)
    {
        LimiterSpec? found = null;
        Failure? error = null;
        var hasLooked = false;
        while (Rule is null && !hasLooked && error is null)
        {
            // If another call creates the bucket in the meantime, it has set a limit, and this search can stop.
            error = await Persistence.MakeAsync(async () => (hasLooked, found) = (true, await Persistence.FindLimitAsync())).InTimeAsync(Context.Silo, cancellationToken);
        }

        return (found, error);
    }

    // This method is not async, because most calls complete here at once and must be cheap.
    private ValueTask<BucketReply> Answer(in InlineRequest asked, CancellationToken cancellationToken)
    {
        var done = Do(asked);
        if (MustBeStored(done))
        {
            return StoreAndAnswerAsync(done, cancellationToken);
        }

        Lend();
        return new(new BucketReply(done.Decision, RulesVersion, Context.Silo.Owner));
    }

    private async ValueTask<BucketReply> StoreAndAnswerAsync(InlineResult done, CancellationToken cancellationToken) =>
        (await StoreAndAnswerAsync([done], cancellationToken))[0];

    private Task<BucketReply[]> AnswerEachAsync(InlineRequest[] asked, CancellationToken cancellationToken) =>
        StoreAndAnswerAsync(Array.ConvertAll(asked, each => Do(each)), cancellationToken);

    /// <summary>Applies the call's limit to the bucket and performs the action, without an await in between.</summary>
    private InlineResult Do(in InlineRequest asked)
    {
        if (asked.Rule is not null && _present!.Limit != asked.Rule.Limit)
        {
            // Orleans could have collected a full bucket. It therefore continues as a new one would.
            _present = Bucket!.IsFresh(Now) ? asked.Rule with { OnChange = OnChange.Reset } : asked.Rule;
            Binding.Apply(_present);
            Persistence.TakeWhatMayBeLost();
        }

        var now = Now;
        var isReset = asked.Action is InlineAction.Reset or InlineAction.Forget;
        if (isReset)
        {
            AllowDeactivation();
        }

        var before = asked.Action == InlineAction.Drain ? Bucket!.Peek(0, now).Remaining : 0;
        var decision = Bucket!.Run(new InlineOp(asked.Action, asked.Permits), now);
        var taken = asked.Action == InlineAction.Drain && !decision.IsAllowed ? new Grant(before, now) : decision.Grant;
        if (asked.Action == InlineAction.Forget)
        {
            Touch();
        }
        else if (taken.Permits > 0)
        {
            KeepTaken(taken.Permits, now, decision.ResetAfterTicks);
        }
        else if (asked.Action is not (InlineAction.Take or InlineAction.Look))
        {
            DelayDeactivationWhileOwing(now, decision.ResetAfterTicks);
            Touch();
        }

        return new(decision, taken, isReset);
    }

    /// <summary>
    /// Whether the answer must wait for storage. This is necessary for taken permits, and for a reset, which the caller would not repeat.
    /// </summary>
    private bool MustBeStored(in InlineResult done) => done.IsReset || (done.Taken.Permits > 0 && !Persistence.IsDurable(Now));

    private async Task<BucketReply[]> StoreAndAnswerAsync(InlineResult[] done, CancellationToken cancellationToken)
    {
        var version = RulesVersion;
        var resets = done.Where(d => d.IsReset).Select(_ => PendingChange.Of(OpEffect.SaveExactlyFirst));
        var takes = done.Where(d => d.Taken.Permits > 0).Select(d => PendingChange.Of(Bucket!, d.Taken));
        var error = await Persistence.ConfirmAsync([.. resets, .. takes], cancellationToken);
        return Array.ConvertAll(
            done, d => error is not null && (d.IsReset || d.Taken.Permits > 0) ? BucketReply.Failed(error, version) : new(d.Decision, version));
    }

    /// <summary>The content of a call.</summary>
    /// <param name="Rule">The rule with the call's limit; null if the call has no limit.</param>
    /// <param name="Action">The action to perform.</param>
    /// <param name="Permits">The number of permits, 0 or more.</param>
    private readonly record struct InlineRequest(Rule? Rule, InlineAction Action, long Permits);

    /// <summary>The result of a call.</summary>
    /// <param name="Decision">The answer.</param>
    /// <param name="Taken">The permits that were taken. A refused drain also takes the remaining permits.</param>
    /// <param name="IsReset">Whether the bucket was reset.</param>
    private readonly record struct InlineResult(LimiterDecision Decision, Grant Taken, bool IsReset);
}
