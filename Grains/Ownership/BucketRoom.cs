using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Throttle.Client.Rules;
using Throttle.Core.Budgets;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Inline;
using Throttle.Core.Tables;

namespace Throttle.Grains.Ownership;

/// <summary>Limits the buckets in the memory of this silo, in total and for each rule. Safe for concurrent use.</summary>
/// <remarks>A row counts like an activation unless <see cref="BucketGrainOptions.AreRowsLight"/>.</remarks>
internal sealed partial class BucketRoom
{
    public const int OfActivation = BucketGrainOptions.BytesPerBucket;

    // A row without its key and its contents, with a margin for the collector and for the growth of its table.
    private const int OfRow = 340;

    // Several buckets may have to be dropped before a rule's share can grow.
    private const int MostDropped = 8 * OfActivation;

    private static readonly Exception NoRoom = new InvalidOperationException("The silo has as many buckets as it may have, and none of those checked is full or stored.");

    private readonly BucketBudget _budget;
    private readonly ConcurrentDictionary<string, RoomShare> _shares = new(StringComparer.Ordinal);
    private readonly ClusterRules _rules;
    private readonly FailureLog _failures;

    public BucketRoom(ClusterRules rules, ThrottleInstruments instruments, IOptions<BucketGrainOptions> options, ILogger<BucketRoom> log)
    {
        _rules = rules;
        Memory = new(options.Value.MemoryBytes, countsKeys: options.Value.AreRowsLight);
        _budget = new(Memory.CountsKeys ? long.MaxValue : options.Value.MaxBuckets, static () => { });
        _failures = new((_, owner, _) => LogNoRoom(log, owner, Max), TimeProvider.System);
        instruments.MeasureBuckets(() => Each(share => share.Count), () => Each(share => share.Refused), () => Max);
        instruments.MeasureSleepingBuckets(() => Each(share => share.Asleep));

        IEnumerable<(string, long)> Each(Func<RoomShare, long> count) => _shares.Select(share => (share.Key, count(share.Value)));
    }

    /// <summary>The number of buckets.</summary>
    public long Count => _shares.Sum(share => share.Value.Count);

    /// <summary>The number of rows.</summary>
    public long Asleep => _shares.Sum(share => share.Value.Asleep);

    public BucketMemory Memory { get; }

    /// <summary>The number of buckets that fit, at their present mean size.</summary>
    private long Max => Memory.CountsKeys ? Memory.Fitting(Count) : _budget.Max;

    /// <summary>Whether this many activations take a third of the room that the rows leave, and would take less as rows.</summary>
    public bool IsCrowdedBy(long activations) => Memory.CountsKeys && 2 * activations * OfActivation > Memory.Free;

    /// <summary>Returns the room that a row needs, without its contents.</summary>
    public int OfRowWith(string key) => Memory.CountsKeys ? OfRow + (sizeof(char) * key.Length) : OfActivation;

    /// <summary>The same for an activation, whose key is also in its grain's id.</summary>
    public int OfActivationWith(string key) => Memory.CountsKeys ? OfActivation + (2 * sizeof(char) * key.Length) : OfActivation;

    /// <summary>Gives a bucket room, if there is some without dropping another.</summary>
    public bool TryAdd(RoomShare share, OwnedBucket bucket, int bytes)
    {
        _budget.Rules = _rules.Current.Rules.Length;
        return share.TryAdd(bucket, bytes);
    }

    /// <summary>Drops other buckets until an activation has room.</summary>
    /// <param name="share">The share of the bucket.</param>
    /// <param name="bucket">The bucket.</param>
    /// <param name="bytes">The room that it needs.</param>
    /// <param name="dropOwn">Drops a bucket of the same share, whose room the new one takes, and returns its bytes; 0 if it finds none.</param>
    /// <param name="dropAny">The same for a bucket of any share.</param>
    /// <returns>The reason why there is no room, or null.</returns>
    public Failure? MakeRoom(RoomShare share, OwnedBucket bucket, int bytes, Func<int> dropOwn, Func<int> dropAny)
    {
        var replaced = 0;
        while (replaced < bytes && dropOwn() is > 0 and var freed)
        {
            replaced += freed;
        }

        for (int dropped = 0, freed; !share.TryAdd(bucket, bytes, isForced: replaced >= bytes); dropped += freed)
        {
            if (dropped >= MostDropped || (freed = dropAny()) == 0)
            {
                return Refuse(share);
            }
        }

        return null;
    }

    /// <summary>Counts and logs a call that has found no room, and returns its failure.</summary>
    public Failure Refuse(RoomShare share)
    {
        share.Refuse();
        return _failures.Tell(FailureReason.NoRoom, share.Name, NoRoom);
    }

    /// <param name="owner">The rule, or <see cref="InlineCall.CountedAs"/> for limits that come with the calls.</param>
    public RoomShare ShareOf(string owner)
    {
        _budget.IsShared |= owner == InlineCall.CountedAs("");
        return _shares.GetOrAdd(owner, static (owner, room) => new(owner, room._budget, new(room.Memory)), this);
    }

    [LoggerMessage(1, LogLevel.Warning, BucketMemory.NoRoomWarning)]
    private static partial void LogNoRoom(ILogger log, string rule, long max);
}
