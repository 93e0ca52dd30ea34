using System.Collections.Concurrent;
using System.Security.Cryptography;
using Throttle.Core.Budgets;
using Throttle.Core.Limiters;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Local;

/// <summary>
/// Work queues in this process. The buckets of a <see cref="LocalThrottle"/> determine when work is delivered. Work that is still queued
/// when the process ends is lost. Safe from any number of threads.
/// </summary>
/// <remarks>
/// <para>A queue that holds work has one timer. An empty queue has none, and is removed when its remembered ids expire. All queues together
/// hold at most <see cref="MaxBytes"/>, and take about a quarter of the memory that the process may use at most.</para>
/// <para>If a rule is removed, switched off or given another algorithm, its work stays queued and is not delivered.</para>
/// </remarks>
public sealed partial class LocalWorkQueues : IWorkQueues, IDisposable
{
    /// <summary>The maximum size of queued and failed work in all queues together: 256 MiB.</summary>
    public const long MaxBytes = 256L * 1024 * 1024;

    // The memory of a queue without its content.
    private const int QueueOverhead = 1_000;

    private static readonly TimeSpan SweepInterval = TimeSpan.FromMinutes(1);

    private readonly LocalThrottle _throttle;
    private readonly LocalWorkSlots _turns;
    private readonly WorkAttempt _attempt;
    private readonly TimeProvider _time;
    private readonly MonotonicClock _clock;
    private readonly ConcurrentDictionary<QueueName, LocalQueue> _queues = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly ITimer _sweepTimer;
    private long _bytes;
    private int _isSweepSet;

    /// <summary>Creates the queues for the rules of a throttle.</summary>
    /// <param name="throttle">The throttle. Dispose the queues before it.</param>
    /// <param name="processors">The processors that do the work. The first one that accepts a rule is used.</param>
    public LocalWorkQueues(LocalThrottle throttle, params IEnumerable<IWorkProcessor> processors)
        : this(throttle, FixedProcessors.Of(processors))
    {
    }

    internal LocalWorkQueues(LocalThrottle throttle, Func<IProcessorScope> processors)
    {
        ArgumentNullException.ThrowIfNull(throttle);
        (_throttle, _time, _clock) = (throttle, throttle.Time, throttle.Buckets.Clock);
        _turns = new(throttle);
        var seed = RandomNumberGenerator.GetInt32(int.MaxValue);
        _attempt = new(processors, _time, seed) { Gate = new(() => throttle, throttle.Rules, _time, _clock, seed) };
        _sweepTimer = _time.CreateTimer(_ => Sweep(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        throttle.Rules.Changed += OnRulesChanged;
        throttle.Buckets.QueueReset += OnReset;
    }

    /// <summary>
    /// Called for each failed attempt, each new dead letter and each dropped one, for example to log them; null for no call. It is called under
    /// a lock, so it must be quick and must not call the queues. Its exceptions are ignored.
    /// </summary>
    public Action<WorkFailure>? OnFailure { get; init; }

    /// <summary>The number of queues in memory.</summary>
    public int QueueCount => _queues.Count;

    /// <summary>Learns the id of a rule that does not reach its drain, and the reason. It must not throw.</summary>
    internal Action<string, string>? OnSlow { get; init; }

    /// <summary>The bound on the memory of queues with work or dead letters.</summary>
    internal WorkBudget Budget { get; init; } = new(MemoryBudget.ForTable);

    /// <summary>The number of queues with a timer.</summary>
    internal int TimerCount => _queues.Values.Count(queue => queue.Timer is not null);

    /// <summary>The number of queues that are delivering now.</summary>
    internal int DeliveringCount => _queues.Values.Count(queue =>
    {
        lock (queue.Lock)
        {
            return queue.Work.IsBusy;
        }
    });

    /// <inheritdoc/>
    public ValueTask<WorkAnswer> EnqueueAsync(string ruleId, string key, Work work, CancellationToken cancellationToken = default)
    {
        work.Check();
        var rule = CheckRule(ruleId, key, cancellationToken);
        if (!_attempt.CanProcess(rule))
        {
            throw WorkQueueException.NoProcessor(rule);
        }

        var noRoom = Volatile.Read(ref _bytes) + work.Payload.Length > MaxBytes
            ? $"All queues together hold {Volatile.Read(ref _bytes)} bytes; at most {MaxBytes} may be. {WorkBudget.Remedy}"
            : Budget.HasRoom(rule.BucketsId, work.Payload.Length) ? null : Budget.FullReason;
        key = rule.NormalizeKey(key);
        if (noRoom is not null && !_queues.ContainsKey(new(rule.BucketsId, key)))
        {
            // A refusal must not cost memory.
            _throttle.Instruments.Count(rule.Id, new WorkCounts { Refused = 1 });
            return new(WorkAnswer.Full(noRoom, Ticks.PerSecond));
        }

        var hasGate = rule.Deliver?.CountsAgainst is not null;
        var stale = hasGate ? Use(rule, key, static (queue, now) => queue.Work.NeedsNewReading(now) ? queue.Work.Pace : null) : null;
        return stale is null ? new(Enqueue()) : RefreshAndEnqueueAsync(stale);

        WorkAnswer Enqueue() => Use(rule, key, (queue, now) => queue.Work.Enqueue(work, queue, now, noRoom));

        async ValueTask<WorkAnswer> RefreshAndEnqueueAsync(DeliveryPace pace)
        {
            await _attempt.Gate!.RefreshAsync(rule, key, pace, cancellationToken).ConfigureAwait(false);
            return Enqueue();
        }
    }

    /// <inheritdoc/>
    public ValueTask<WorkStatus> InspectAsync(string ruleId, string key, CancellationToken cancellationToken = default) =>
        new(Look(ruleId, key, cancellationToken, work => work.Inspect(_clock.Now)));

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<WorkItem>> ListFailedAsync(string ruleId, string key, CancellationToken cancellationToken = default) =>
        new(Look(ruleId, key, cancellationToken, work => work.ListFailed()) ?? []);

    /// <inheritdoc/>
    public IAsyncEnumerable<DeadLetter> ListDeadLettersAsync(string ruleId, string? afterKey = null, CancellationToken cancellationToken = default)
    {
        var rule = CheckRule(ruleId, "", cancellationToken);
        return _queues.Values
            .Where(queue => queue.Name.RuleId == rule.BucketsId && queue.Work.FailedCount > 0 && string.CompareOrdinal(queue.Name.Key, afterKey) > 0)
            .OrderBy(queue => queue.Name.Key, StringComparer.Ordinal)
            .SelectMany(queue => queue.ListFailed().Select(item => new DeadLetter(queue.Name.Key, item)))
            .ToAsyncEnumerable();
    }

    /// <inheritdoc/>
    public ValueTask<WorkEdit> CancelAsync(string ruleId, string key, string id, CancellationToken cancellationToken = default) =>
        EditAsync(ruleId, key, id, cancellationToken, (queue, now) => queue.Work.Cancel(id, queue, now));

    /// <inheritdoc/>
    public ValueTask<WorkEdit> PutBackAsync(string ruleId, string key, string id, CancellationToken cancellationToken = default) =>
        EditAsync(ruleId, key, id, cancellationToken, (queue, now) => queue.Work.PutBack(id, queue, now));

    /// <inheritdoc/>
    public ValueTask<WorkEdit> RemoveFailedAsync(string ruleId, string key, string id, CancellationToken cancellationToken = default) =>
        EditAsync(ruleId, key, id, cancellationToken, (queue, now) => queue.Work.RemoveFailed(id, now));

    /// <inheritdoc/>
    public ValueTask<long> RetryDeadLettersAsync(string ruleId, string key, CancellationToken cancellationToken = default) =>
        new(EditKey(CheckRule(ruleId, key, cancellationToken), key, BulkEdit.RetryDeadLetters));

    /// <inheritdoc/>
    public ValueTask<long> RetryDeadLettersAsync(string ruleId, CancellationToken cancellationToken = default) =>
        new(EditRule(CheckRule(ruleId, "", cancellationToken), BulkEdit.RetryDeadLetters));

    /// <inheritdoc/>
    public ValueTask<long> RemoveDeadLettersAsync(string ruleId, string key, CancellationToken cancellationToken = default) =>
        new(EditKey(CheckRule(ruleId, key, cancellationToken), key, BulkEdit.RemoveDeadLetters));

    /// <inheritdoc/>
    public ValueTask<long> RemoveDeadLettersAsync(string ruleId, CancellationToken cancellationToken = default) =>
        new(EditRule(CheckRule(ruleId, "", cancellationToken), BulkEdit.RemoveDeadLetters));

    /// <inheritdoc/>
    public ValueTask<long> ClearAsync(string ruleId, string key, CancellationToken cancellationToken = default) =>
        new(EditKey(CheckRule(ruleId, key, cancellationToken), key, BulkEdit.Clear));

    /// <summary>Stops all deliveries. Queued work is lost. Later calls get an <see cref="ObjectDisposedException"/>.</summary>
    public void Dispose()
    {
        _throttle.Rules.Changed -= OnRulesChanged;
        _throttle.Buckets.QueueReset -= OnReset;
        _stopping.Cancel();
        _sweepTimer.Dispose();
        foreach (var queue in _queues.Values)
        {
            lock (queue.Lock)
            {
                queue.Stop();
            }
        }
    }

    private Rule CheckRule(string ruleId, string key, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(key);
        ObjectDisposedException.ThrowIf(_stopping.IsCancellationRequested, this);
        cancellationToken.ThrowIfCancellationRequested();
        return WorkQueueException.CheckRule(_throttle.Rules.Current, ruleId);
    }

    private ValueTask<WorkEdit> EditAsync(
        string ruleId, string key, string id, CancellationToken cancellationToken, Func<LocalQueue, long, WorkEdit> edit)
    {
        ArgumentNullException.ThrowIfNull(id);
        var rule = CheckRule(ruleId, key, cancellationToken);
        key = rule.NormalizeKey(key);
        return new(_queues.ContainsKey(new(rule.BucketsId, key)) ? Use(rule, key, edit) : WorkEdit.Unknown);
    }

    private long EditKey(Rule rule, string key, BulkEdit edit)
    {
        key = rule.NormalizeKey(key);
        return _queues.ContainsKey(new(rule.BucketsId, key)) ? Use(rule, key, (queue, now) => queue.Work.Apply(edit, queue, now)) : 0;
    }

    private long EditRule(Rule rule, BulkEdit edit) => _queues.Keys
        .Where(name => name.RuleId == rule.BucketsId)
        .Sum(name => (long)Use(rule, name.Key, (queue, now) => queue.Work.Apply(edit, queue, now)));

    private T? Look<T>(string ruleId, string key, CancellationToken cancellationToken, Func<WorkQueue, T> look)
    {
        var rule = CheckRule(ruleId, key, cancellationToken);
        if (!_queues.TryGetValue(new(rule.BucketsId, rule.NormalizeKey(key)), out var queue))
        {
            return default;
        }

        lock (queue.Lock)
        {
            FollowRule(queue);
            return look(queue.Work);
        }
    }

    /// <summary>Changes a queue, and then checks whether work is due.</summary>
    private T Use<T>(Rule rule, string key, Func<LocalQueue, long, T> use)
    {
        while (true)
        {
            var queue = _queues.GetOrAdd(new(rule.BucketsId, key), Make, (QueueSpec)rule.Limit);
            T result;
            lock (queue.Lock)
            {
                if (queue.IsGone)
                {
                    continue;
                }

                _attempt.Inform(queue.Work, rule, key);
                result = use(queue, _clock.Now);
                Count(queue);
            }

            SetSweep();
            Wake(queue);
            return result;
        }
    }

    private LocalQueue Make(QueueName name, QueueSpec spec) => new(name, spec, _turns)
    {
        Work =
        {
            OnFailure = (kind, item, exception) => Report(new(kind, RuleIdOf(name), name.Key, item, exception)),
            OnSlow = reason => OnSlow?.Invoke(RuleIdOf(name), reason),
        },
    };

    private string RuleIdOf(QueueName name) => _throttle.Rules.Current.RuleIdOf(name.RuleId);

    private void Report(WorkFailure failure)
    {
        try
        {
            OnFailure?.Invoke(failure);
        }
        catch (Exception)
        {
            // The queue is in the middle of a change, which must complete.
        }
    }

    private void Count(LocalQueue queue)
    {
        var counts = queue.Work.TakeCounts();
        if (!counts.IsEmpty)
        {
            _throttle.Instruments.Count(RuleIdOf(queue.Name), counts);
        }

        var bytes = queue.IsGone ? 0 : queue.Work.Bytes + queue.Work.FailedBytes;
        var memory = bytes == 0 ? 0 : queue.Work.MemoryBytes + QueueOverhead;
        Interlocked.Add(ref _bytes, bytes - queue.CountedBytes);
        Budget.Add(queue.Name.RuleId, memory - queue.CountedMemory);
        (queue.CountedBytes, queue.CountedMemory) = (bytes, memory);
    }
}
