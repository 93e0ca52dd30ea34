using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Throttle.Client;
using Throttle.Core.Engine;
using Throttle.Core.Time;

namespace Throttle.Grains.Membership;

/// <summary>
/// Gives all silos of a cluster one time, although the clocks of their machines differ. A bucket therefore finds the same time after a move, and
/// a record in storage has the time of its reader.
/// </summary>
/// <remarks>
/// A silo that joins takes over the time of the others, before it has buckets. Later, it compares its time with theirs every few seconds. Monotonic
/// clocks stand still while a machine is paused, but they never jump ahead. So a silo that is clearly behind has missed time that has really
/// passed, and catches up. Small differences disappear slowly: all silos follow the first one in the order of their addresses, and this one
/// follows the clock in the middle.
/// </remarks>
internal sealed partial class ClockWatch : IMachineClock, IDisposable
{
    // A larger difference of the silos' times means that a machine was paused.
    private const long PauseTicks = Ticks.PerSecond / 10;

    // An answer that was on its way for longer is not exact enough to follow.
    private const long MostUncertainTicks = Ticks.PerSecond / 100;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    // Silos that start at the same time do not see one another when they join. They must agree before they have many buckets.
    private static readonly TimeSpan FirstInterval = TimeSpan.FromMilliseconds(500);
    private const int FirstComparisons = 20;

    private const int MostTries = 10;

    // Silos that do not answer at all have probably crashed, and must not delay the start for long.
    private const int MostTriesWithoutAnswer = 3;

    private static readonly TimeSpan SignalInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Notable = TimeSpan.FromSeconds(1);

    private readonly SiloAgents _agents;
    private readonly MonotonicClock _clock;
    private readonly TimeProvider _time;
    private readonly ILocalSiloDetails _self;
    private readonly BucketGrainOptions _options;
    private readonly ILogger<ClockWatch> _log;
    private readonly BackgroundLoops _loops;
    private readonly Lock _setting = new();
    private long _jumps;
    private long _differenceTicks;
    private long _comparisons;

    public ClockWatch(
        SiloAgents agents,
        MonotonicClock clock,
        [FromKeyedServices(TimeProviderNames.Grains)] TimeProvider time,
        [FromKeyedServices(TimeProviderNames.Messaging)] TimeProvider realTime,
        ILocalSiloDetails self,
        IOptions<BucketGrainOptions> options,
        ThrottleInstruments instruments,
        ILogger<ClockWatch> log)
    {
        (_agents, _clock, _time, _self, _options, _log) = (agents, clock, time, self, options.Value, log);
        _loops = new(realTime, log);
        instruments.Meter.CreateObservableGauge(
            "throttle.clock.difference", () => Difference.TotalSeconds, "s", "How far this machine's clock is ahead of the other silos' clocks.");
    }

    public TimeSpan Difference => TimeSpan.FromTicks(Volatile.Read(ref _differenceTicks));

    public string? Warning => Difference.Duration() >= Notable
        ? $"The clock of this machine is {Describe(Difference)} the clocks of the other silos; correct it, for example with NTP."
        : null;

    /// <summary>Whether another silo has told this one the time.</summary>
    public bool HasClusterTime { get; private set; }

    /// <summary>Takes the time of the other silos, if any answers.</summary>
    public Task JoinAsync(CancellationToken cancellationToken) => JoinAsync(MostTriesWithoutAnswer, cancellationToken);

    public void Start()
    {
        _loops.Repeat("The comparison of clocks", NextPause, () => Task.Run(() => CompareAsync(_loops.Stopping), _loops.Stopping));
        _loops.Repeat("The time signal", () => SignalInterval, Signal);
    }

    /// <summary>Ends the regular comparisons, and waits for the last one.</summary>
    public Task StopAsync() => _loops.StopAsync();

    public void Dispose() => _loops.Dispose();

    /// <summary>Returns the time on this silo.</summary>
    public SiloTime Read() => new(_clock.Now, _time.GetUtcNow().UtcTicks);

    /// <summary>Catches up with the time at which an active silo has sent a call, if this one is clearly behind.</summary>
    /// <remarks>A silo may not know yet that it is dead. No bucket moves from it, so its time would only refill buckets.</remarks>
    public void Hear(long callersNowTicks, int caller)
    {
        if (callersNowTicks - _clock.Now <= PauseTicks || _agents.IsDead(caller))
        {
            return;
        }

        lock (_setting)
        {
            var missedTicks = callersNowTicks - _clock.Now;
            if (missedTicks > PauseTicks)
            {
                CatchUp(missedTicks);
            }
        }
    }

    /// <summary>
    /// Takes the time of the others, unless the silo has it already. Call it during the join, when a silo has proved to be alive. With its own time,
    /// this silo could move the whole cluster ahead, which refills every bucket.
    /// </summary>
    public Task EnsureClusterTimeAsync(CancellationToken cancellationToken) =>
        HasClusterTime ? Task.CompletedTask : JoinAsync(MostTries, cancellationToken);

    /// <summary>Compares the silo's time with that of the others, and approaches it. Calls must not overlap.</summary>
    public async Task CompareAsync(CancellationToken cancellationToken)
    {
        var jumps = Volatile.Read(ref _jumps);
        var others = await AskAsync([.. _agents.ActiveSilos.Where(silo => !silo.Equals(_self.SiloAddress))], cancellationToken).ConfigureAwait(false);
        others = others.ConvertAll(AtLeast);
        others.RemoveAll(other => other is { UncertainTicks: > MostUncertainTicks, AheadTicks: <= PauseTicks });
        if (others.Count == 0)
        {
            return;
        }

        Report(others);
        lock (_setting)
        {
            // After a jump, the answers would add the missed time again.
            if (_jumps == jumps)
            {
                Approach(others);
            }
        }
    }

    /// <summary>
    /// Tells the next silo the time. A frozen machine cannot notice its pause, and would refuse clients by its old time
    /// until its next comparison. This way, the time waits for it along with the calls.
    /// </summary>
    private void Signal()
    {
        var silos = _agents.ActiveSilos;
        var place = Array.IndexOf(silos, _self.SiloAddress);
        if (place >= 0 && silos.Length > 1)
        {
            var next = silos[(place + 1) % silos.Length];
            var self = _self.SiloAddress.GetConsistentHashCode();
            _agents.AskAsync<SiloTime>([next], agent => agent.GetTimeAsync(_clock.Now, self)!, _loops.Stopping).Ignore();
        }
    }

    private void CatchUp(long missedTicks)
    {
        _clock.Set(_clock.Now + missedTicks);
        _jumps++;
        LogBehind(_log, TimeSpan.FromTicks(missedTicks));
    }

    private void Approach(List<Other> others)
    {
        if (others.MaxBy(other => other.AheadTicks) is { AheadTicks: > PauseTicks } furthest)
        {
            CatchUp(furthest.AheadTicks);
            return;
        }

        var first = others.MinBy(other => other.Silo)!;
        _clock.Follow(first.Silo.CompareTo(_self.SiloAddress) < 0
            ? _clock.Now + first.AheadTicks - _time.GetUtcNow().UtcTicks
            : Middle([0, .. others.Select(other => other.WallClockAheadTicks)]));
    }

    /// <summary>A slow answer is too vague to follow, but it still shows how far the other silo is ahead at least.</summary>
    private static Other AtLeast(Other other) =>
        other.UncertainTicks > MostUncertainTicks ? other with { AheadTicks = other.AheadTicks - other.UncertainTicks } : other;

    private static string Describe(TimeSpan difference) =>
        FormattableString.Invariant($"{difference.Duration().TotalSeconds:0.#} s {(difference > TimeSpan.Zero ? "ahead of" : "behind")}");

    private static long Middle(IEnumerable<long> numbers)
    {
        long[] sorted = [.. numbers.Order()];
        return sorted[(sorted.Length - 1) / 2];
    }

    private async Task JoinAsync(int triesWithoutAnswer, CancellationToken cancellationToken)
    {
        // Ask again while messages are lost or slow, because a wrong time would soon be corrected by a jump.
        var others = new List<Other>();
        for (var tries = 0; tries < (others.Count > 0 ? MostTries : triesWithoutAnswer)
            && !others.Exists(other => other.UncertainTicks <= MostUncertainTicks); tries++)
        {
            others.AddRange(await AskAsync(_agents.FindHosts(), cancellationToken).ConfigureAwait(false));
        }

        if (others.Count == 0)
        {
            return;
        }

        Report(others);
        if (Difference.Duration() > _options.MaxClockDifference)
        {
            throw new OrleansConfigurationException(
                $"The clock of this machine is {Describe(Difference)} the clocks of the cluster, and at most {_options.MaxClockDifference.TotalSeconds:0} s is allowed. "
                + "Correct the clock, for example with NTP, and start the silo again.");
        }

        _clock.Set(_clock.Now + others.MinBy(other => other.UncertainTicks)!.AheadTicks);
        HasClusterTime = true;
    }

    private TimeSpan NextPause() => _comparisons++ switch
    {
        0 => TimeSpan.Zero,
        < FirstComparisons => FirstInterval,
        _ => Interval,
    };

    private async Task<List<Other>> AskAsync(SiloAddress[] silos, CancellationToken cancellationToken)
    {
        var answers = await _agents.AskAsync<Other>(
            silos,
            async agent =>
            {
                var before = Read();
                var there = await agent.GetTimeAsync(callersNowTicks: 0, caller: 0).ConfigureAwait(false);

                // The answer was given at some moment in between. The middle is the best guess, and a difference that this can explain is none.
                var half = (_clock.Now - before.NowTicks + 1) / 2;
                return new(Ahead(there.NowTicks, before.NowTicks), Ahead(there.WallClockTicks, before.WallClockTicks), half);

                long Ahead(long theirs, long ours) => Math.Abs(theirs - ours - half) > half ? theirs - ours - half : 0;
            },
            cancellationToken).ConfigureAwait(false);
        return [.. silos.Zip(answers).Where(pair => pair.Second is not null).Select(pair => pair.Second! with { Silo = pair.First })];
    }

    private void Report(List<Other> others)
    {
        var before = Warning;
        Volatile.Write(ref _differenceTicks, -Middle(others.Select(other => other.WallClockAheadTicks)));
        if (before is null && Warning is { } warning)
        {
            LogDifferent(_log, warning);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "{Warning}")]
    private static partial void LogDifferent(ILogger log, string warning);

    [LoggerMessage(2, LogLevel.Information, "This silo's time was {Missed} behind that of its cluster, as after a pause of the machine. The silo has caught up")]
    private static partial void LogBehind(ILogger log, TimeSpan missed);

    /// <summary>The time of another silo, compared with this one.</summary>
    /// <param name="AheadTicks">How far its time is ahead.</param>
    /// <param name="WallClockAheadTicks">How far the clock of its machine is ahead.</param>
    /// <param name="UncertainTicks">How far both numbers can be wrong.</param>
    private sealed record Other(long AheadTicks, long WallClockAheadTicks, long UncertainTicks)
    {
        public SiloAddress Silo { get; init; } = SiloAddress.Zero;
    }
}
