using Microsoft.Extensions.Logging;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Queues;

/// <summary>
/// Wakes the queues of one partition of the index. If a silo has no room for the work of a rule, the next run continues with the rule's
/// remaining queues, so that each gets a turn before any gets a second one. Use it only on the grain's scheduler, for one run at a time.
/// </summary>
/// <param name="context">The silo.</param>
/// <param name="listed">The grain keys in the partition.</param>
internal sealed partial class WakePass(SiloContext context, IReadOnlySet<string> listed)
{
    private const int AtOnce = 8;

    private Dictionary<string, Queue<string>> _remaining = [];

    private enum Waking
    {
        Awake,
        NoRoom,
        Failed,
    }

    /// <returns>Whether this run has found every queue awake.</returns>
    public async Task<bool> RunAsync()
    {
        var (rules, begun, areAwake) = (context.Rules.Current, _remaining, true);
        _remaining = [];
        foreach (var rule in listed.GroupBy(queue => BucketGrainKey.Parse(queue).RuleId).Where(rule => IsDraining(rules, rule.Key)).ToArray())
        {
            // The queues that an earlier run has woken may sleep again by now.
            areAwake &= !begun.TryGetValue(rule.Key, out var queues);
            areAwake &= await WakeAsync(rule.Key, queues ?? new(rule));
        }

        // A caller with newer rules may have joined this run.
        return areAwake && ReferenceEquals(rules, context.Rules.Current);
    }

    /// <summary>Whether a rule delivers work. The index keeps the queues of any other rule, in case it does again.</summary>
    public static bool IsDraining(RuleSet rules, string rule) => FindDraining(rules, rule) is not null;

    public static Rule? FindDraining(RuleSet rules, string rule)
    {
        var index = rules.IndexOfBuckets(rule);
        return index >= 0 && IsDraining(rules.Rules[index]) ? rules.Rules[index] : null;
    }

    public static bool IsDraining(Rule rule) => rule is { Limit: QueueSpec, Mode: not RuleMode.Off };

    private async Task<bool> WakeAsync(string rule, Queue<string> queues)
    {
        var areAwake = true;
        while (queues.Count > 0 && !_remaining.ContainsKey(rule))
        {
            var some = Enumerable.Range(0, Math.Min(AtOnce, queues.Count)).Select(_ => queues.Dequeue()).Where(listed.Contains).ToArray();
            foreach (var (queue, waking) in some.Zip(await Task.WhenAll(some.Select(WakeAsync))))
            {
                areAwake &= waking == Waking.Awake;
                if (waking == Waking.NoRoom)
                {
                    queues.Enqueue(queue);
                    _remaining[rule] = queues;
                }
            }
        }

        return areAwake;
    }

    private async Task<Waking> WakeAsync(string queue)
    {
        try
        {
            return await QueueCall.WakeAsync(context, queue, context.Draining) ? Waking.Awake : Waking.NoRoom;
        }
        catch (Exception e)
        {
            LogAsleep(context.Log, e, queue);
            return Waking.Failed;
        }
    }

    [LoggerMessage(30, LogLevel.Debug, "The index could not wake the queue {Queue}")]
    private static partial void LogAsleep(ILogger log, Exception reason, string queue);
}
