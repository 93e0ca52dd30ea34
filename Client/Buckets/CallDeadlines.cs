using System.Numerics;

namespace Throttle.Client.Buckets;

/// <summary>Creates deadlines for calls. Calls that start within the same eighth of the time-out share one timer.</summary>
internal sealed class CallDeadlines
{
    private const int MaxStripes = 16;
    private readonly TimeSpan _timeout;
    private readonly TimeProvider _time;
    private readonly long _part;

    // One entry for each processor, because every call registers with its deadline's source and unregisters again, under a lock.
    private readonly SharedDeadline?[] _shared;

    public CallDeadlines(TimeSpan timeout, TimeProvider time)
    {
        (_timeout, _time) = (timeout, time);
        _part = new TimeShares(timeout).SharedTimer.Ticks * time.TimestampFrequency / TimeSpan.TicksPerSecond;
        _shared = new SharedDeadline?[(int)BitOperations.RoundUpToPowerOf2((uint)Math.Min(Environment.ProcessorCount, MaxStripes))];
    }

    /// <summary>Returns a deadline for a call that starts now. The deadline comes after the time-out, or at most an eighth of it earlier.</summary>
    /// <param name="cancellationToken">The caller's token, which also ends the call.</param>
    public CallDeadline Next(CancellationToken cancellationToken)
    {
        var token = NextShared();
        if (!cancellationToken.CanBeCanceled)
        {
            return new(token, null);
        }

        var linked = CancellationTokenSource.CreateLinkedTokenSource(token, cancellationToken);
        return new(linked.Token, linked);
    }

    private CancellationToken NextShared()
    {
        ref var place = ref _shared[Thread.GetCurrentProcessorId() & (_shared.Length - 1)];
        var now = _time.GetTimestamp();
        var shared = Volatile.Read(ref place);
        if (shared is not null && now - shared.StartedAt < _part)
        {
            return shared.Token;
        }

        // The source is not disposed, because its calls may use it until it fires. Firing also frees its timer.
        var next = new SharedDeadline(now, new CancellationTokenSource(_timeout, _time).Token);
        Volatile.Write(ref place, next);
        return next.Token;
    }

    private sealed record SharedDeadline(long StartedAt, CancellationToken Token);
}
