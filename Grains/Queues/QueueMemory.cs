using Microsoft.Extensions.Logging;
using Throttle.Core.Failures;
using Throttle.Core.Queues;

namespace Throttle.Grains.Queues;

/// <summary>Keeps the queues of a silo within <see cref="BucketGrainOptions.MaxQueuedBytes"/>. Safe for concurrent use.</summary>
/// <remarks>
/// New work beyond the bound is refused. Stored work beyond it sleeps in storage: the index wakes such queues as room becomes free, and queues
/// that have had their turn make that room. Idle queues have half as much room again, and the oldest of them leave.
/// </remarks>
internal sealed partial class QueueMemory(SiloContext silo, ILogger<QueueMemory> log) : IDisposable
{
    /// <summary>The memory of a queue's activation, with its bucket.</summary>
    public const int QueueOverhead = 8_000;

    /// <summary>The time between two rounds in which sleeping queues get a turn. It is real time, because it is about the machine.</summary>
    public static readonly TimeSpan Round = TimeSpan.FromSeconds(1);

    // The size of a queue is only known after its read, so the reads at a time must fit beside the bound.
    private const int BytesPerRead = 8 << 20;

    private static readonly TimeSpan Turn = 3 * Round;
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    private readonly WorkBudget _budget = new(silo.Options.MaxQueuedBytes);
    private readonly SemaphoreSlim _reads = new(ReadsOf(silo));
    private readonly SemaphoreSlim _wakes = new(ReadsOf(silo));
    private readonly Lock _lock = new();
    private readonly LinkedList<ResidentQueue>[] _queues = [.. Enum.GetValues<QueueState>().Select(_ => new LinkedList<ResidentQueue>())];

    // The timestamp at which each rule last had a queue that could not wake.
    private readonly Dictionary<string, long> _backlogs = new(StringComparer.Ordinal);
    private Task _leaving = Task.CompletedTask;
    private long _idleBytes;
    private long _rememberingBytes;
    private long? _rotatedAt;
    private long? _warnedAt;
    private int _hasSleepers;

    /// <summary>Raised when a queue with work stays in storage for lack of room.</summary>
    public event Action? Slept;

    /// <summary>Whether a queue has gone to sleep since the last call of <see cref="TakeSleepers"/>.</summary>
    public bool HasSleepers => Volatile.Read(ref _hasSleepers) == 1;

    /// <summary>The memory of all queues, as far as they are counted.</summary>
    public long Bytes
    {
        get
        {
            lock (_lock)
            {
                return _queues.Sum(queues => queues.Sum(queue => queue.Bytes));
            }
        }
    }

    /// <summary>Whether an active queue has work that is only in memory.</summary>
    public bool HasPinned
    {
        get
        {
            lock (_lock)
            {
                return _queues[(int)QueueState.Pinned].Count > 0;
            }
        }
    }

    /// <summary>Returns <see cref="HasSleepers"/>, and leaves the waking to the caller.</summary>
    public bool TakeSleepers() => Interlocked.Exchange(ref _hasSleepers, 0) == 1;

    /// <summary>Notes that a queue goes to sleep. It still counts until its activation has ended.</summary>
    public void NoteLeaving(Task ended)
    {
        lock (_lock)
        {
            _leaving = Task.WhenAll(_leaving, ended);
        }

        NoteSleeper();
    }

    /// <summary>Notes that a queue with work has left memory, or has not entered it.</summary>
    public void NoteSleeper()
    {
        Volatile.Write(ref _hasSleepers, 1);
        Slept?.Invoke();
    }

    /// <summary>Whether a stored queue of the rule may stay in memory.</summary>
    public bool HasRoom(string rule) => _budget.HasRoom(rule, 0);

    /// <summary>Returns the reason why new work is refused, or null. Work that was accepted earlier and still sleeps comes first.</summary>
    public string? RefusalOf(string rule, int bytes)
    {
        lock (_lock)
        {
            if (_budget.HasRoom(rule, bytes) && !(_backlogs.TryGetValue(rule, out var refusedAt) && IsWithin(refusedAt, Turn)))
            {
                return null;
            }
        }

        Warn(rule);
        return _budget.FullReason;
    }

    /// <summary>Reads a queue from storage, and counts it before the next read begins. The caller's scheduler runs the read.</summary>
    /// <exception cref="FailureException">Queues that cannot leave take all the room.</exception>
    public async Task ReadAsync(string rule, Func<Task> read)
    {
        await _reads.WaitAsync(CancellationToken.None);
        try
        {
            for (var leaving = PendingLeaves(); _budget.IsExhausted && !_budget.IsSmall(rule); leaving = PendingLeaves())
            {
                await (leaving ?? throw new FailureException(Failure.Of(FailureReason.NoRoom)));
            }

            await read();
        }
        finally
        {
            _reads.Release();
        }
    }

    /// <summary>Wakes a queue that is not in memory, if there is room. Otherwise it makes room for a later attempt.</summary>
    /// <returns>The result of the waking; null if the queue must sleep on.</returns>
    public async Task<T?> TryWakeAsync<T>(string rule, Func<ValueTask<T>> wake, CancellationToken cancellationToken)
        where T : class
    {
        await _wakes.WaitAsync(cancellationToken);
        try
        {
            if (HasRoom(rule))
            {
                return await wake();
            }
        }
        finally
        {
            _wakes.Release();
        }

        lock (_lock)
        {
            _backlogs[rule] = silo.RealTime.GetTimestamp();
            Rotate();
        }

        NoteSleeper();
        Warn(rule);
        return null;
    }

    /// <summary>Counts a queue after a change.</summary>
    public void Count(ResidentQueue queue, QueueState state, long bytes, bool hasDeadLetters)
    {
        lock (_lock)
        {
            queue.HasDeadLetters = hasDeadLetters;
            Move(queue, state, state == QueueState.Absent ? 0 : bytes + QueueOverhead);
            while (_idleBytes + _rememberingBytes > _budget.MaxBytes / 2)
            {
                // Each kind can keep half of the room. So a flood of stored queues costs no ids, and a flood of ids costs no reads.
                var kind = _rememberingBytes > _idleBytes ? QueueState.Remembering : QueueState.Idle;
                var oldest = _queues[(int)kind].First!.Value;

                // A queue that stays is counted again with its next change.
                Move(oldest, QueueState.Absent, 0);
                oldest.GiveWay(kind);
            }
        }
    }

    /// <summary>Returns the first keys of a rule that have dead letters in memory.</summary>
    public string[] ListDeadLetterKeys(string rule, string? after)
    {
        lock (_lock)
        {
            return DeadLetterGrain.FirstOf(
                _queues.SelectMany(queues => queues).Where(queue => queue.HasDeadLetters && queue.Rule == rule).Select(queue => queue.Key), after);
        }
    }

    public void Dispose()
    {
        _reads.Dispose();
        _wakes.Dispose();
    }

    private static int ReadsOf(SiloContext silo) => (int)Math.Clamp(silo.Options.MaxQueuedBytes / BytesPerRead, 2, 256);

    private Task? PendingLeaves() => Volatile.Read(ref _leaving) is { IsCompleted: false } leaving ? leaving : null;

    private bool IsWithin(long? timestamp, TimeSpan time) => timestamp is { } start && silo.RealTime.GetElapsedTime(start) < time;

    private void Move(ResidentQueue queue, QueueState state, long bytes)
    {
        var idle = GrowthOf(QueueState.Idle);
        var remembering = GrowthOf(QueueState.Remembering);
        _idleBytes += idle;
        _rememberingBytes += remembering;
        _budget.Add(queue.Rule, bytes - queue.Bytes - idle - remembering);
        queue.Bytes = bytes;
        if (state != queue.State)
        {
            Append(queue, state);
        }

        long GrowthOf(QueueState kind) => (state == kind ? bytes : 0) - (queue.State == kind ? queue.Bytes : 0);
    }

    private void Append(ResidentQueue queue, QueueState state)
    {
        queue.Node?.List?.Remove(queue.Node);
        (queue.State, queue.Since) = (state, silo.RealTime.GetTimestamp());
        queue.Node = state == QueueState.Absent ? null : _queues[(int)state].AddLast(queue);
    }

    /// <summary>Asks the queues that have had the longest turn to sleep: a quarter of the bound in each round.</summary>
    private void Rotate()
    {
        if (IsWithin(_rotatedAt, Round))
        {
            return;
        }

        _rotatedAt = silo.RealTime.GetTimestamp();
        for (var wanted = _budget.MaxBytes / 4; wanted > 0 && _queues[(int)QueueState.Stored].First?.Value is { } oldest && !IsWithin(oldest.Since, Turn);)
        {
            Append(oldest, QueueState.Stored);
            if (!_budget.IsSmall(oldest.Rule))
            {
                wanted -= oldest.Bytes;
                oldest.GiveWay(QueueState.Stored);
            }
        }
    }

    private void Warn(string rule)
    {
        lock (_lock)
        {
            if (IsWithin(_warnedAt, WarningInterval))
            {
                return;
            }

            _warnedAt = silo.RealTime.GetTimestamp();
        }

        LogFull(log, _budget.MaxBytes, rule);
    }

    [LoggerMessage(
        1, LogLevel.Warning, "Queued work has used up its share of the memory, {Max} bytes. New work of rule {Rule} is refused until the backlog is smaller")]
    private static partial void LogFull(ILogger log, long max, string rule);
}
