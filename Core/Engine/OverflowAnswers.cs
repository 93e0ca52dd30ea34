using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Core.Engine;

/// <summary>Lists the answers of a request's <see cref="BucketRequests.Chains"/> beside those of its other rules.</summary>
internal static class OverflowAnswers
{
    /// <summary>Shows every bucket that was asked, for a request that is paid.</summary>
    public static BucketRequests ShowPaid(BucketRequests others) =>
        Join(others, others.Chains!.Heads.SelectMany(head => head.Path).Select(AllowedEntryOf));

    /// <summary>Shows all refusals of a chain. A chain that could have paid shows only its first rule.</summary>
    public static BucketRequests ShowRefused(BucketRequests others) =>
        Join(others, others.Chains!.Heads.SelectMany(head => head.IsRefused ? head.Path.Select(EntryOf) : [AllowedEntryOf(head)]));

    /// <summary>Shows the one bucket that answers for each chain.</summary>
    public static BucketRequests ShowDecisive(BucketRequests others) =>
        Join(others, others.Chains!.Heads.Select(head => EntryOf(head.Decisive)));

    /// <summary>Adds the shadow rules of a request to the answers of its enforced ones.</summary>
    public static BucketRequests WithShadows(BucketRequests enforced, BucketRequests all) =>
        Join(enforced, EntriesOf(all).Where(entry => ShadowRules.IsShadow(entry.Call)));

    /// <summary>Adds the calls of a request that have failed before any bucket was asked; null for none.</summary>
    public static BucketRequests WithFailed(BucketRequests shown, BucketRequests? failed) =>
        failed is null ? shown : Join(shown, EntriesOf(failed));

    /// <summary>Names the payers in a decision. Only one rule of each chain can be decisive.</summary>
    /// <param name="plain">The decision of all shown answers.</param>
    /// <param name="shown">These answers.</param>
    /// <param name="chains">The chains.</param>
    public static Decision WithPayers(Decision plain, BucketRequests shown, OverflowChains chains)
    {
        var links = chains.Heads.SelectMany(head => head.Path).Distinct().ToDictionary(link => link.Call.Bucket);
        RuleDecision[] rules = [.. plain.Rules];
        var decisive = -1;
        var hint = TimeSpan.Zero;
        for (var i = 0; i < rules.Length; i++)
        {
            var link = links.GetValueOrDefault(shown.Calls[i].Bucket);
            if (plain.IsAllowed && link is { IsPassedOn: true })
            {
                rules[i] = rules[i] with { PaidBy = link.Last.Call.Rule.Id };
            }

            // A pause can stop a waiting caller after its chain has paid.
            var stopsPaidChain = link is { IsRefused: false } && !rules[i].IsAllowed;
            var answersForChain = link is null || stopsPaidChain || chains.Heads.Any(head => head.Decisive == link);
            var mayDecide = rules[i].Rule.Mode == RuleMode.Enforce && answersForChain;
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

    private static IEnumerable<Entry> EntriesOf(BucketRequests all) =>
        all.Calls.Zip(all.Answers, (call, answer) => new Entry(call, answer));

    private static Entry EntryOf(OverflowLink link) => new(link.Call, link.Answer!.Value);

    /// <summary>A bucket that has passed the request on does not refuse it.</summary>
    private static Entry AllowedEntryOf(OverflowLink link)
    {
        var level = link.Answer!.Value.Value;
        var allowed = LimiterDecision.Allowed(level.Limit, level.Remaining, 0, level.ResetAfterTicks, new(0, 0));
        return link.IsPassedOn ? new(link.Call, new(allowed)) : EntryOf(link);
    }

    /// <summary>Returns the same request with further calls and answers, in the order of the rules.</summary>
    private static BucketRequests Join(BucketRequests request, IEnumerable<Entry> further)
    {
        Entry[] sorted = [.. EntriesOf(request).Concat(further).DistinctBy(entry => entry.Call.Bucket).OrderBy(entry => entry.Call.Index)];
        return request with
        {
            Calls = Array.ConvertAll(sorted, entry => entry.Call),
            Answers = Array.ConvertAll(sorted, entry => entry.Answer),
            Requests = BucketRequests.One,
            Sources = null,
            Chains = null,
        };
    }

    private readonly record struct Entry(BucketCall Call, Answer<LimiterDecision> Answer);
}
