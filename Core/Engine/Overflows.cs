using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>Answers requests that have a rule with an <see cref="Rule.Overflow"/>, with the permits of all rules or of none.</summary>
/// <remarks>
/// The other rules are asked first. A request that they refuse thus never holds a quota for a moment, which would make a concurrent
/// request pay from a balance.
/// </remarks>
internal sealed class Overflows(
    IBuckets buckets,
    MonotonicClock clock,
    RequestMatcher matcher,
    AllOrNone allOrNone,
    PlainFallback fallback,
    ShadowRules shadows,
    Pauses pauses,
    DecisionMaker decisions)
{
    private readonly FormerPayers _former = new(buckets, matcher, clock);

    /// <summary>Whether a request with these calls needs this class.</summary>
    public static bool AreNeeded(ReadOnlySpan<BucketCall> calls)
    {
        if (calls.IsEmpty || !calls[0].Set.HasOverflow)
        {
            return false;
        }

        foreach (ref readonly var call in calls)
        {
            if (call.MayOverflow)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Whether two rules can take permits from the same rule.</summary>
    public static bool SharePayer(in BucketCall one, in BucketCall other) =>
        one.Index == other.Index || (one.Set.HasOverflow && one.Set.ChainOf(one.Index).Last() == other.Set.ChainOf(other.Index).Last());

    /// <summary>Whether a request needs this class because it may repeat one that an earlier overflow has paid.</summary>
    public bool MayHaveFormerPayer(BucketRequests all) => all.Once is not null && _former.MayExist(all.Calls);

    /// <returns>Null if the request must be asked again. No permits were taken then.</returns>
    public async ValueTask<Decision?> AcquireAsync(
        ThrottleRequest request, BucketRequests all, bool mayHaveFormerPayer, CancellationToken cancellationToken)
    {
        var former = mayHaveFormerPayer ? await _former.FindAsync(request, all, cancellationToken).ConfigureAwait(false) : null;
        var chains = new OverflowChains(buckets, clock, all, call => matcher.OverflowOf(call, request), former);
        BucketRequests shown = null!;
        var answering = Array.Exists(all.Calls, ShadowRules.IsShadow) ? shadows.AnswerAsync(all, AnswerAsync).AsTask() : AnswerAsync(all);
        await answering.ConfigureAwait(false);
        shown = Join(all, [.. EntriesOf(shown), .. EntriesOf(all).Where(entry => ShadowRules.IsShadow(entry.Call))]);
        var decision = Combine(request, shown, chains);
        if (decision is not null)
        {
            decisions.Count(decision, shown.Calls, shown.Answers, all.Once);
        }

        return decision;

        async Task AnswerAsync(BucketRequests enforced)
        {
            shown = await EnforceAsync(enforced, chains, cancellationToken).ConfigureAwait(false);

            // Shadow rules only need to know whether the request goes on.
            var outcome = shown.IsRefused(Range.All) ? Answer<LimiterDecision>.Stale : LevelOf(default);
            Array.Fill(enforced.Answers, outcome);
        }
    }

    /// <returns>Null if the request must be asked again.</returns>
    public async Task<Decision?> PeekAsync(ThrottleRequest request, BucketRequests all, CancellationToken cancellationToken)
    {
        var chains = new OverflowChains(buckets, clock, all with { AskedAt = clock.Now }, call => matcher.OverflowOf(call, request));
        var others = OthersOf(all, chains);
        await allOrNone.PeekAsync(others, others.PlacesOf(Range.All), isWithPermits: true, cancellationToken).ConfigureAwait(false);
        await chains.PeekAsync(cancellationToken).ConfigureAwait(false);
        var isRefused = chains.Heads.Any(head => head.IsRefused)
            || others.Where(others.Stops).Exists(i => !ShadowRules.IsShadow(others.Calls[i]));
        return Combine(request, isRefused ? ShowRefused(others, chains) : ShowPaid(others, chains), chains);
    }

    private static BucketRequests OthersOf(BucketRequests all, OverflowChains chains) =>
        all.Only(all.Where(i => !chains.Contains(all.Calls[i]))) with { WaitUntilDue = false };

    private static IEnumerable<Entry> EntriesOf(BucketRequests all) =>
        all.Calls.Zip(all.Answers, (call, answer) => new Entry(call, answer));

    private static Entry EntryOf(OverflowLink link) => new(link.Call, link.Answer!.Value);

    /// <summary>A bucket that has passed the request on does not refuse it.</summary>
    private static Entry AllowedEntryOf(OverflowLink link) =>
        link.IsPassedOn ? new(link.Call, LevelOf(link.Answer!.Value.Value)) : EntryOf(link);

    private static Answer<LimiterDecision> LevelOf(in LimiterDecision answer) =>
        new(LimiterDecision.Allowed(answer.Limit, answer.Remaining, 0, answer.ResetAfterTicks, new(0, 0)));

    private static BucketRequests ShowPaid(BucketRequests others, OverflowChains chains) =>
        Join(others, [.. EntriesOf(others), .. chains.Heads.SelectMany(head => head.Path).Select(AllowedEntryOf)]);

    /// <summary>Shows all refusals of a chain. A chain that could have paid shows only its first rule.</summary>
    private static BucketRequests ShowRefused(BucketRequests others, OverflowChains chains)
    {
        var entries = chains.Heads.SelectMany(head => head.IsRefused ? head.Path.Select(EntryOf) : [AllowedEntryOf(head)]);
        return Join(others, [.. EntriesOf(others), .. entries]);
    }

    /// <summary>Returns the same request with other calls and answers, in the order of the rules.</summary>
    private static BucketRequests Join(BucketRequests request, Entry[] entries)
    {
        Entry[] sorted = [.. entries.DistinctBy(entry => entry.Call.Index).OrderBy(entry => entry.Call.Index)];
        return request with
        {
            Calls = Array.ConvertAll(sorted, entry => entry.Call),
            Answers = Array.ConvertAll(sorted, entry => entry.Answer),
            Requests = BucketRequests.One,
            Sources = null,
        };
    }

    /// <returns>The answers of the enforced rules, and of the targets that were asked.</returns>
    private async Task<BucketRequests> EnforceAsync(BucketRequests all, OverflowChains chains, CancellationToken cancellationToken)
    {
        var others = OthersOf(all, chains);
        if (others.Calls.Length > 0)
        {
            await allOrNone.AcquireAsync(others, cancellationToken).ConfigureAwait(false);
        }

        var isPaid = !others.IsRefused(Range.All) && await TakeAsync(others, chains, cancellationToken).ConfigureAwait(false);
        if (isPaid && PlainFallback.IsNeeded(others))
        {
            isPaid = await CountPlainlyAsync(others, chains).ConfigureAwait(false);
        }

        BucketRequests shown;
        BucketRequests deciding;
        if (isPaid)
        {
            shown = ShowPaid(others, chains) with { WaitUntilDue = all.WaitUntilDue };
            await allOrNone.WaitUntilDueAsync(shown, cancellationToken).ConfigureAwait(false);
            deciding = shown;
        }
        else
        {
            await chains.PeekAsync(cancellationToken).ConfigureAwait(false);
            shown = ShowRefused(others, chains);
            var untaken = shown.Where(i => shown.PermitsOf(i) > 0);
            await allOrNone.PeekAsync(shown, untaken, isWithPermits: false, cancellationToken).ConfigureAwait(false);
            deciding = Join(others, [.. EntriesOf(others), .. chains.Heads.Select(head => EntryOf(head.Decisive))]);
        }

        if (all.MaxWaitTicks > 0 && await pauses.MustAskAgainAsync(deciding, cancellationToken).ConfigureAwait(false))
        {
            shown.Answers[0] = Answer<LimiterDecision>.Stale;
        }

        return shown;
    }

    /// <summary>Lets the chains pay. If they do not, the permits of the other rules go back, too.</summary>
    private async Task<bool> TakeAsync(BucketRequests others, OverflowChains chains, CancellationToken cancellationToken)
    {
        var isPaid = false;
        try
        {
            isPaid = await chains.TakeAsync(cancellationToken).ConfigureAwait(false);
            return isPaid;
        }
        finally
        {
            if (!isPaid)
            {
                var hasFailed = chains.Heads.Any(head => head.Last.Answer?.Error is not null);
                var cause = hasFailed ? WithdrawCause.Failed : WithdrawCause.Refused;
                await chains.ReturnAsync().ConfigureAwait(false);
                await allOrNone.ReturnAsync(others, others.PlacesOf(Range.All), cause).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Counts a paid request in the other rules that had no room. If one refuses it, the chains get their permits back.</summary>
    private async Task<bool> CountPlainlyAsync(BucketRequests others, OverflowChains chains)
    {
        await fallback.CountAsync(others).ConfigureAwait(false);
        var isRefused = others.IsRefused(Range.All);
        if (isRefused)
        {
            await chains.ReturnAsync().ConfigureAwait(false);
        }

        return !isRefused;
    }

    /// <summary>Combines the answers. Only one rule of each chain can be decisive.</summary>
    private Decision? Combine(in ThrottleRequest request, BucketRequests shown, OverflowChains chains)
    {
        if (decisions.Combine(request, shown.Calls, shown.Answers, shown.Once) is not { } plain)
        {
            return null;
        }

        var links = chains.Heads.SelectMany(head => head.Path).Distinct().ToDictionary(link => link.Call.Index);
        RuleDecision[] rules = [.. plain.Rules];
        var decisive = -1;
        var hint = TimeSpan.Zero;
        for (var i = 0; i < rules.Length; i++)
        {
            var link = links.GetValueOrDefault(shown.Calls[i].Index);
            if (plain.IsAllowed && link is { IsPassedOn: true })
            {
                rules[i] = rules[i] with { PaidBy = link.Last.Call.Rule.Id };
            }

            var mayDecide = rules[i].Rule.Mode == RuleMode.Enforce && (link is null || chains.Heads.Any(head => head.Decisive == link));
            if (mayDecide && rules[i].RetryHint > hint)
            {
                hint = rules[i].RetryHint;
            }

            if (mayDecide && (decisive < 0 || DecisionMaker.IsMoreDecisive(rules[i], rules[decisive])))
            {
                decisive = i;
            }
        }

        var decision = new Decision(rules, decisive, plain.IsAllowed, plain.Delay.Ticks, plain.At.UtcTicks, plain.Request, plain.Granted);
        return decision.WithRetryHint(hint);
    }

    private readonly record struct Entry(BucketCall Call, Answer<LimiterDecision> Answer);
}
