using System.Collections.Frozen;
using System.Globalization;
using System.Runtime.CompilerServices;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Budgets;
using Throttle.Core.Engine;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;
using Throttle.Core.Queues;
using Throttle.Core.Regions;
using Throttle.Core.Rules;
using Throttle.Core.Tables;
using Throttle.Core.Time;

namespace Throttle.Core.Local;

/// <summary>Buckets in the memory of this process.</summary>
/// <remarks>
/// <para>A bucket that equals a fresh one is forgotten. A few are checked whenever a key is added, and all of them by a timer that runs
/// less often while nothing is added. So memory is bounded by the live debts and by <see cref="Memory"/>. At the maximum, a new
/// key is answered as the rule's <see cref="Rule.OnError"/> says.</para>
/// <para>Waiting callers are served in order. When one cancels, those behind it move up, so that no permit is lost.</para>
/// </remarks>
internal sealed partial class LocalBuckets : IBuckets, ISharedBuckets, IDisposable
{
    private const int MaxStripesToSearch = 64;
    private const int PlacesToSearch = 16;

    // Places to check for each bucket on a page.
    private const int PlacesToList = 10;
    private static readonly TimeSpan FirstSweep = TimeSpan.FromMinutes(1);

    // An empty rule set of its own, which no caller can hold.
    private static readonly RuleMaps NoMaps = new(new RuleSet([]), FrozenDictionary<string, IRuleBuckets>.Empty, []);

    private readonly IRules _rules;

    // Answers for keys that an override allows or blocks. It stores nothing.
    private readonly MixedBucketMap _bucketless;
    private readonly BucketBudget _budget;
    private readonly Action<string>? _onNoRoom;
    private readonly TableContext _context;
    private readonly Lock _applying = new();
    private readonly Lock _sweeping = new();
    private readonly ITimer _sweepTimer;
    private volatile RuleMaps _map;
    private long _sequence;
    private int _isSweepSet;
    private volatile bool _isDisposed;
    private int _searches;
    private TimeSpan _sweepDelay = FirstSweep;

    public LocalBuckets(IRules rules, LocalThrottleOptions options)
    {
        var time = options.TimeProvider;
        _rules = rules;
        _onNoRoom = options.OnNoRoom;
        _budget = new(options.MaxBuckets, SetSweep);
        Memory = new(options.MemoryBytes, countsKeys: options.ChosenMaxBuckets is null);
        _context = new(time, new(time), ShareOf(InlineCall.CountedAs("")), TryForget, rules.Overrides, options.NewLeaseId)
        {
            Memory = new(Memory),
        };
        Inline = new(_context, _budget);
        _bucketless = new(PlacedRule.Removed("unlimited"), _context, _sequence++);
        _sweepTimer = time.CreateTimer(_ => SweepAll(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _map = NoMaps;
        if (options.DatesOverrides)
        {
            _rules.Overrides.Clock = new(Clock);
        }

        _rules.Changed += OnRulesChanged;
        _rules.Overrides.Changed += OnOverrideChanged;
        Apply();
    }

    /// <summary>Raised after the reset of a bucket, so that its queue ends a pause. The result is whether there was one.</summary>
    public event Func<QueueName, bool>? QueueReset;

    public MonotonicClock Clock => _context.Clock;

    /// <summary>The buckets of inline limits.</summary>
    public InlineSpaces Inline { get; }

    public long Count => _budget.Count;

    public BucketMemory Memory { get; }

    /// <summary>The maximum number of buckets.</summary>
    public long Max => Memory.CountsKeys ? Math.Min(_budget.Max, Memory.Fitting(Count)) : _budget.Max;

    public int WaiterCount => _map.Maps.Sum(s => s.WaiterCount);

    public IEnumerable<(Rule Rule, int Count)> Counts() => _map.Maps.Select(s => (s.Rule, s.Count));

    /// <summary>See <see cref="IBucketList.ListAsync"/>.</summary>
    public BucketPage? List(string ruleId, long start, int limit)
    {
        if (_map.Set != _rules.Current)
        {
            Apply();
        }

        var maps = _map;
        if (!maps.ById.TryGetValue(maps.Set.BucketsIdOf(ruleId), out var map) || map.Rule.Id != ruleId)
        {
            return null;
        }

        var found = new List<(string Key, LimiterDecision Level)>(limit);
        var next = map.List(start, limit, limit * PlacesToList, Clock.Now, found);
        return PageOf(map, found, next);
    }

    /// <summary>See <see cref="IBucketList.ListRestingAsync"/>.</summary>
    public BucketPage ListResting(string bucketsId, long start, int limit)
    {
        Apply();
        var found = new List<(string Key, LimiterDecision Level)>();
        return Array.Find(_resting, map => map.Rule.BucketsId == bucketsId) is { } map
            ? PageOf(map, found, map.List(start, limit, limit * PlacesToList, Clock.Now, found))
            : new([], null);
    }

    /// <summary>How often there was no room for a bucket: by rule, and for all inline limits together.</summary>
    public IEnumerable<(string Name, long Refused)> Refusals() =>
        _map.Maps.Select(s => (s.Rule.Id, s.Refused)).Append((InlineCall.CountedAs(""), Inline.Refused));

    public bool TryAcquire(in BucketCall call, out LimiterDecision decision)
    {
        if (MapOf(call) is { } map)
        {
            return map.TryAcquire(call, Clock.Now, out decision);
        }

        decision = default;
        return false;
    }

    /// <summary>Takes permits from one bucket and answers at once. A caller that is granted a delay waits on its own.</summary>
    public Answer<LimiterDecision> Reserve(in BucketCall call, long maxWaitTicks) =>
        MapOf(call)?.Acquire(call, Clock.Now, maxWaitTicks) ?? Answer<LimiterDecision>.Stale;

    public ValueTask<Answer<LimiterDecision>> AcquireAsync(
        BucketCall call, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken)
    {
        if (MapOf(call) is not { } map)
        {
            return new(Answer<LimiterDecision>.Stale);
        }

        var now = Clock.Now;
        return maxWaitTicks > 0 && (waitUntilDue || call.Rule.Limit is ConcurrencySpec)
            ? map.AcquireAndWaitAsync(call, now, maxWaitTicks, cancellationToken)
            : new(map.Acquire(call, now, maxWaitTicks));
    }

    public ValueTask<Answer<TResult>> RunAsync<TResult>(BucketCall call, IBucketOp<TResult> op, CancellationToken cancellationToken)
    {
        var answer = Run(call, op);
        var isFirstReset = op is ResetOp || (op is ResetOnceOp && answer.Value is ValueTuple<bool, bool> { Item2: false });
        if (isFirstReset && answer.IsAnswered && QueueReset?.Invoke(new(call.Rule.BucketsId, call.Key)) == true)
        {
            object wasUsed = op is ResetOp ? true : (WasUsed: true, IsRepeated: false);
            answer = new((TResult)wasUsed);
        }

        return new(answer);
    }

    /// <summary>Runs an operation under the current rules. The caller may hold permits, and cannot ask again with other rules.</summary>
    public Answer<TResult> Run<TResult>(in BucketCall call, IBucketOp<TResult> op) =>
        call.IsToResting ? RunResting(call, op)
        : PresentMapOf(call) is { } map ? (call.Rule.Limit.HasBuckets ? map : _bucketless).Run(call, op, Clock.Now)
        : Answer<TResult>.Stale;

    bool ISharedBuckets.Charge(string rule, string key, long permits) => RunShared(rule, key, new ChargeOp(permits)) is { IsAnswered: true, Value: true };

    long? ISharedBuckets.MissingOf(string rule, string key) => RunShared(rule, key, new MissingOp())?.Value;

    public void Dispose()
    {
        // Not under the lock: the thread that raises the event may hold another lock and wait for this one.
        _rules.Changed -= OnRulesChanged;
        _rules.Overrides.Changed -= OnOverrideChanged;
        lock (_applying)
        {
            _isDisposed = true;
            _sweepTimer.Dispose();
            Inline.Dispose();
            var maps = _map.Maps.Concat(_resting);
            (_map, _resting) = (NoMaps, []);
            foreach (var map in maps)
            {
                map.Retire();
            }
        }
    }

    /// <summary>Returns listed buckets with their use and their balances, which may rest under another limit.</summary>
    private BucketPage PageOf(IRuleBuckets map, List<(string Key, LimiterDecision Level)> found, long? next)
    {
        var rule = map.Rule;
        var rows = found.ConvertAll(bucket =>
        {
            var standing = RunResting(BucketCall.ToResting(_map.Set, rule, bucket.Key), new StandingOp()).Value;
            return ListedBucket.Of(rule, bucket.Key, standing) ?? new(new(rule, bucket.Key, bucket.Level));
        });
        return BucketPage.Of(rows, next?.ToString(CultureInfo.InvariantCulture));
    }

    private IRuleBuckets? MapOf(in BucketCall call)
    {
        var map = _map;
        return !ReferenceEquals(map.Set, call.Set) ? MapOfOther(call)
            : call.Override is { Limit.HasBuckets: false } ? _bucketless
            : map.Maps[call.Index];
    }

    /// <summary>Handles a call after the rules have changed.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private IRuleBuckets? MapOfOther(in BucketCall call)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, typeof(LocalThrottle));
        Apply();
        return ReferenceEquals(_map.Set, call.Set) ? MapOf(call) : null;
    }

    /// <summary>Returns the map of a bucket under the current rules, for callers that hold permits and cannot ask again.</summary>
    private IRuleBuckets? PresentMapOf(in BucketCall call)
    {
        if (MapOf(call) is { } map)
        {
            return map;
        }

        // If the key attributes changed, the same key means another bucket.
        var present = _map.ById.GetValueOrDefault(call.Rule.BucketsId);
        return present?.Rule.Key == call.Rule.Key ? present : null;
    }

    /// <summary>Runs an operation on a bucket that regions share; null if there is no such rule.</summary>
    private Answer<TResult>? RunShared<TResult>(string rule, string key, IBucketOp<TResult> op)
    {
        var map = _map;
        var index = map.Set.IndexOfBuckets(rule);
        return index >= 0 && map.Set.Rules[index].AcrossRegions ? map.Maps[index].Run(new BucketCall(map.Set, index, key, 0), op, Clock.Now) : null;
    }

    private BucketShare ShareOf(string name) => new(_budget, () =>
    {
        SetSweep();
        _onNoRoom?.Invoke(name);
    });

    private void SetSweep()
    {
        if (Volatile.Read(ref _isSweepSet) == 0)
        {
            lock (_sweeping)
            {
                if (_isSweepSet == 0)
                {
                    Volatile.Write(ref _isSweepSet, 1);
                    _sweepDelay = FirstSweep;
                    _sweepTimer.Change(_sweepDelay, Timeout.InfiniteTimeSpan);
                }
            }
        }
    }

    private void SweepAll()
    {
        // This comes first: a bucket that is added during the sweep sets the timer again.
        lock (_sweeping)
        {
            Volatile.Write(ref _isSweepSet, 0);
        }

        var now = Clock.Now;
        var left = _map.Maps.Concat(_resting).Sum(map => (long)map.Sweep(now)) + Inline.Sweep(now);
        lock (_sweeping)
        {
            if (left > 0 && _isSweepSet == 0)
            {
                // The delay doubles until a bucket is added, so that an idle process wakes up less and less often.
                _sweepDelay = _sweepDelay.Ticks > Ticks.MaxInstant / 2 ? _sweepDelay : _sweepDelay * 2;
                _sweepTimer.Change(TimerDelay.Of(_context.Time, _sweepDelay.Ticks), Timeout.InfiniteTimeSpan);
            }
        }
    }

    /// <summary>Looks for a bucket to forget in all maps, for a limited time. Called when the budget is used up.</summary>
    private bool TryForget(long now)
    {
        var maps = _map.Maps;
        var start = Interlocked.Increment(ref _searches);
        for (var i = 0; i < Math.Min(maps.Length, MaxStripesToSearch); i++)
        {
            if (maps[(int)(unchecked((uint)(start + i)) % (uint)maps.Length)].TrySweepSome(now, PlacesToSearch) > 0)
            {
                return true;
            }
        }

        return Inline.TrySweepSome(now, PlacesToSearch) > 0;
    }

    private sealed record RuleMaps(RuleSet Set, FrozenDictionary<string, IRuleBuckets> ById, IRuleBuckets[] Maps);
}
