using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Throttle.Client.Rules;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Inline;
using Throttle.Core.Tables;

namespace Throttle.Grains.Ownership;

/// <summary>Limits the buckets in the memory of this silo, in total and for each rule. Safe for concurrent use.</summary>
internal sealed partial class BucketRoom
{
    // Several buckets may have to be dropped before a rule's share can grow.
    private const int MostDropped = 8;

    private static readonly Exception NoRoom = new InvalidOperationException("The silo has as many buckets as it may have, and none of those checked is full or stored.");

    private readonly BucketBudget _budget;
    private readonly ConcurrentDictionary<string, BucketShare> _shares = new(StringComparer.Ordinal);
    private readonly ClusterRules _rules;
    private readonly FailureLog _failures;

    public BucketRoom(ClusterRules rules, ThrottleInstruments instruments, IOptions<BucketGrainOptions> options, ILogger<BucketRoom> log)
    {
        var max = options.Value.MaxBuckets;
        (_rules, _budget) = (rules, new(max, static () => { }));
        _failures = new((_, owner, _) => LogNoRoom(log, owner, max), TimeProvider.System);
        instruments.MeasureBuckets(() => _shares.Select(share => (share.Key, share.Value.Count)), () => _shares.Select(share => (share.Key, share.Value.Refused)), max);
    }

    /// <summary>The number of buckets.</summary>
    public long Count => _shares.Sum(share => share.Value.Count);

    /// <summary>Returns the number of an owner's buckets.</summary>
    public long CountOf(string owner) => ShareOf(owner).Count;

    /// <summary>Adds a bucket, and drops others if that makes room for it.</summary>
    /// <param name="owner">The rule, or <see cref="InlineCall.CountedAs"/> for limits that come with the calls.</param>
    /// <param name="tryReplace">Drops a bucket of the same owner, whose room the new one takes, and tells whether it found one.</param>
    /// <param name="tryDrop">Drops any bucket and frees its room, and tells whether it found one.</param>
    /// <returns>The reason why there is no room, or null.</returns>
    public Failure? Add(string owner, Func<bool> tryReplace, Func<bool> tryDrop)
    {
        var share = ShareOf(owner);
        _budget.Rules = _rules.Current.Rules.Length;
        for (var dropped = 0; !share.TryAdd() && !(dropped == 0 && tryReplace()); dropped++)
        {
            if (dropped == MostDropped || !tryDrop())
            {
                share.Refuse();
                return _failures.Tell(FailureReason.NoRoom, owner, NoRoom);
            }
        }

        return null;
    }

    /// <summary>Adds a bucket that has come from another silo, even if there is no room for it.</summary>
    public void AddMoved(string owner) => ShareOf(owner).Move();

    /// <summary>Removes a bucket.</summary>
    public void Remove(string owner) => ShareOf(owner).Remove();

    private BucketShare ShareOf(string owner)
    {
        if (_shares.TryGetValue(owner, out var share))
        {
            return share;
        }

        _budget.IsShared |= owner == InlineCall.CountedAs("");
        return _shares.GetOrAdd(owner, static (_, budget) => new(budget, static () => { }), _budget);
    }

    [LoggerMessage(1, LogLevel.Warning, BucketBudget.NoRoomWarning)]
    private static partial void LogNoRoom(ILogger log, string rule, long max);
}
