using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Tests.Simulation.Runtime;
using Throttle.Tests.Simulation.Stories;

namespace Throttle.Tests.Simulation.Checks;

/// <summary>Knows who works, and checks that there are never more than the rule allows.</summary>
internal sealed class SlotWatch(RuleSet rules, Cluster cluster)
{
    private readonly Dictionary<string, List<(long SentAt, long From, long To)>> _work = new(StringComparer.Ordinal);

    /// <summary>Works if there is a free slot, and gives it back.</summary>
    public async Task BorrowAsync(Run run, Borrow borrow)
    {
        var node = run.Ready(borrow.Caller)!;
        var sentAt = cluster.Timeline.Now;
        var decision = await run.FirstOfAsync(node, node.Throttle.AcquireAsync(new([("user", borrow.Key)]) { Rule = RuleChoice.Slots }).AsTask());
        if (decision is not { IsAllowed: true, Error: null })
        {
            return;
        }

        (_work.TryGetValue(borrow.Key, out var list) ? list : _work[borrow.Key] = []).Add((sentAt, cluster.Timeline.Now, cluster.Timeline.Now + borrow.For));
        await run.PauseAsync(borrow.For, $"{borrow.Caller} has worked for '{borrow.Key}'");
        if (node.IsAlive)
        {
            await run.FirstOfAsync(node, EndAsync(node.Throttle, decision.Lease!));
        }
    }

    /// <summary>Returns the broken promises.</summary>
    public IEnumerable<string> Judge()
    {
        var rule = rules.Rules.First(rule => rule.Id == RuleChoice.Slots);
        var limit = (ConcurrencySpec)rule.Limit;
        foreach (var (key, work) in _work)
        {
            foreach (var (_, at, _) in work)
            {
                var together = work.Count(other => other.From <= at && other.To > at && IsLeased(other.SentAt, at, limit));
                var isSplit = !rule.IsPersisted() && cluster.Splits.Exists(split => split.From <= at);

                // Under on-error: allow, the bucket of a lost shard knows no leases.
                var losses = rule.OnError == OnError.Allow ? cluster.Losses.Count(loss => loss.Hits(rule.Id, key, at - limit.LeaseTicks, at)) : 0;
                if (together > limit.Limit * (1 + losses) && !isSplit)
                {
                    yield return $"{together} work for '{key}' at {Run.Seconds(at)}, and only {limit.Limit} may";
                }
            }
        }
    }

    /// <summary>Whether a lease certainly holds. It may have begun when the request was sent.</summary>
    private bool IsLeased(long sentAt, long at, ConcurrencySpec limit) => Tolerance.Of(cluster, sentAt, at) < limit.LeaseTicks;

    private static async Task<object> EndAsync(IThrottle throttle, string lease) => await throttle.EndLeaseAsync(lease);
}
