using System.Diagnostics.Metrics;
using System.Globalization;
using Throttle.Core.Engine;

namespace Throttle.Tests.Simulation.Runtime;

/// <summary>
/// The events of a simulation, in the order of their time. Events at the same instant run in an order that depends on the seed.
/// </summary>
/// <remarks>
/// The thread pool must have one thread. The timeline runs on it, and starts an event only when the pool has no other work. All code that an
/// event causes, also code that moves to the pool, has therefore run before the next event, always in the same order.
/// </remarks>
internal sealed class Timeline(ulong seed)
{
    private readonly PriorityQueue<(string What, Action Action), (long At, ulong Tie, long Order)> _events = new();
    private readonly ManualResetEventSlim _isOver = new();
    private long _added;
    private long _end;

    public Fate Fate { get; } = new(seed);

    /// <summary>The time since the beginning, in ticks.</summary>
    public long Now { get; private set; }

    /// <summary>The number of events that have run.</summary>
    public long Steps { get; private set; }

    /// <summary>A number that depends on every event and its time.</summary>
    public ulong Hash { get; private set; }

    /// <summary>Receives a line for each event; null for none.</summary>
    public Action<string>? Trace { get; init; }

    /// <summary>The run ends after this number of events.</summary>
    public long MostSteps { get; init; } = long.MaxValue;

    /// <summary>The first exception that no simulated code has handled, or the first assertion that failed.</summary>
    public Exception? Error { get; private set; }

    /// <summary>Leaves the process's thread pool one thread. Call it before the first run.</summary>
    public static void UseOneThread()
    {
        ThreadPool.GetMinThreads(out _, out var ports);
        ThreadPool.SetMinThreads(1, ports);
        ThreadPool.SetMaxThreads(1, ports);
    }

    /// <summary>Adds an event.</summary>
    public void Add(long at, string what, Action action) => _events.Enqueue((what, action), (at, Fate.Mix(seed ^ (ulong)at, what), _added++));

    /// <summary>Runs an event to its end. The run fails if the event does, because nothing else would notice.</summary>
    public async Task WatchAsync(Task task)
    {
        try
        {
            await task;
        }
        catch (Exception e)
        {
            Error ??= e;
        }
    }

    /// <summary>Notes something that happened, for the trace and the hash.</summary>
    public void Note(string what)
    {
        // A sum, because messages that leave at the same instant may do so in any order.
        Hash = unchecked(Hash + Fate.Mix((ulong)Now, what));
        Trace?.Invoke(string.Create(CultureInfo.InvariantCulture, $"{Now / (double)TimeSpan.TicksPerSecond,10:F6} {what}"));
    }

    /// <summary>Runs all events until an instant. Call it on a thread that does not belong to the pool.</summary>
    public void Run(long end)
    {
        _end = end;
        _isOver.Reset();
        using var assertions = AssertionWatch.Start(failure => Error ??= failure);
        ThreadPool.UnsafeQueueUserWorkItem(static timeline => timeline.RunEvents(), this, preferLocal: false);
        _isOver.Wait();
        EndMeters();
    }

    /// <summary>Lets time pass at once, as if every process stood still. The events of this time then run late, in their order.</summary>
    public void Jump(long duration) => Now += duration;

    /// <summary>Ends the run after the events of this instant.</summary>
    public void Stop() => _end = Now;

    /// <summary>Simulated processes end without being disposed. .NET keeps every meter, and through its gauges the whole cluster, until then.</summary>
    private static void EndMeters()
    {
        var meters = new HashSet<Meter>();
        using var listener = new MeterListener { InstrumentPublished = (instrument, _) => meters.Add(instrument.Meter) };
        listener.Start();
        foreach (var meter in meters.Where(meter => meter.Name == ThrottleInstruments.MeterName))
        {
            meter.Dispose();
        }
    }

    private void RunEvents()
    {
        while (ThreadPool.PendingWorkItemCount == 0)
        {
            if (Error is not null || Steps == MostSteps || !_events.TryPeek(out var next, out var place) || place.At > _end)
            {
                Now = _end;
                _isOver.Set();
                return;
            }

            _events.Dequeue();
            Now = Math.Max(Now, place.At);
            Steps++;
            Note(next.What);
            try
            {
                next.Action();
            }
            catch (Exception e)
            {
                Error = e;
            }
        }

        // Run the continuations of this event before the next event.
        ThreadPool.UnsafeQueueUserWorkItem(static timeline => timeline.RunEvents(), this, preferLocal: false);
    }
}
