using Throttle.Core;
using Throttle.Core.Audit;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Testing.Book;
using Throttle.Testing.Book.Laws;
using Throttle.Tests.Simulation.Runtime;
using Throttle.Tests.Simulation.Waits;

namespace Throttle.Tests.Simulation.Stories;

/// <summary>Runs a sequence of the account book, or a history of the laws, on one to three simulated silos and a client.</summary>
internal sealed class SimulatedBookHost : IBookHost, ILawHost
{
    private const long Millisecond = TimeSpan.TicksPerMillisecond;
    private const long Second = TimeSpan.TicksPerSecond;

    // Idle silos cause events, too. So only the start and the end of a long wait are simulated, and the clocks jump over the rest.
    private const long LongestWait = 20 * Second;
    private const long AroundJump = 2 * Second;

    // A sequence needs a small part of this. A call that never ends would otherwise keep the run going.
    private const long MostEvents = 1_000_000;

    private readonly SortedDictionary<string, long> _happened = new(StringComparer.Ordinal);
    private readonly Cluster _cluster;
    private Silo[] _silos = [];
    private ClientProgram _client = null!;
    private Task _crash = Task.CompletedTask;
    private string? _violation = "A call never gets an answer.";
    private int _faults;

    private SimulatedBookHost(Cluster cluster) => _cluster = cluster;

    public DateTimeOffset Now => _client.Clock.GetUtcNow();

    public IBucketList Buckets => _silos[0].Get<IBucketList>();

    private Timeline Timeline => _cluster.Timeline;

    /// <summary>Runs a sequence to its end, or to the first disagreement.</summary>
    public static Outcome Run(ulong seed, BookSequence sequence, bool isByMessage, SiloMode mode, Action<string>? trace = null)
    {
        var timeline = new Timeline(seed) { Trace = trace, MostSteps = MostEvents };
        var host = new SimulatedBookHost(new(timeline, RuleSet.Empty) { IsByMessage = isByMessage, Mode = mode });
        timeline.Add(0, "the cluster starts", () => _ = timeline.WatchAsync(host.RunAsync(sequence)));
        timeline.Run(long.MaxValue);
        var violation = timeline.Error is { } error ? $"{Outcome.Failed} {error}" : host._violation;
        return new(timeline.Steps, host._faults, host._happened, timeline.Hash, violation is null ? [] : [violation]);
    }

    /// <summary>Runs a history. Messages and storage take no time, so that the answers can be compared exactly.</summary>
    public static Transcript Run(ulong seed, History history, SiloMode mode, Action<string>? trace)
    {
        var timeline = new Timeline(seed) { Trace = trace, MostSteps = MostEvents };
        var host = new SimulatedBookHost(new(timeline, RuleSet.Empty) { Mode = mode, HasLatency = false });
        var transcript = new Transcript { Error = host._violation };
        timeline.Add(0, "the cluster starts", () => _ = timeline.WatchAsync(RunHistoryAsync()));
        timeline.Run(long.MaxValue);
        return timeline.Error is { } error ? new() { Error = $"{Outcome.Failed} {error}" } : transcript;

        async Task RunHistoryAsync()
        {
            await host.StartFirstAsync();
            transcript = await history.RunAsync(host);
            timeline.Stop();
        }
    }

    /// <summary>Runs callers that wait.</summary>
    /// <returns>The broken promise; null if there is none.</returns>
    public static string? Run(ulong seed, WaitStory story, SiloMode mode, Action<string>? trace)
    {
        var timeline = new Timeline(seed) { Trace = trace, MostSteps = MostEvents };
        var host = new SimulatedBookHost(new(timeline, RuleSet.Empty) { Mode = mode, HasLatency = story.Engine == WaitEngine.SlowSilos });
        timeline.Add(0, "the cluster starts", () => _ = timeline.WatchAsync(RunStoryAsync()));
        timeline.Run(long.MaxValue);
        return timeline.Error is { } error ? $"{Outcome.Failed} {error}" : host._violation;

        async Task RunStoryAsync()
        {
            await host.StartFirstAsync();
            host._violation = await new WaitRun(story, host, timeline).RunAsync();
            timeline.Stop();
        }
    }

    public (IThrottle Throttle, IRules Rules, TimeProvider Clock) ProcessOf(int caller)
    {
        Node node = caller == 0 ? _client : _silos[caller % _silos.Length];
        return (node.Throttle, node.Rules, node.Clock);
    }

    public void StallClient(TimeSpan duration) => _cluster.Pause(_client, duration.Ticks, stopsClock: false);

    public async Task EditAsync(Func<IRules, Task> edit)
    {
        await edit(_client.Rules);
        await UntilAsync(HaveSameRules);
    }

    public Task EraseAsync(string key) => EditAsync(rules => _silos[0].Get<IErasure>().EraseAsync(
        new(rules.Current, key, null), [.. rules.Overrides.All().Where(each => each.Key == key)], isDryRun: false, CancellationToken.None));

    public async Task PassAsync(TimeSpan time)
    {
        if (time.Ticks <= LongestWait)
        {
            await PauseAsync(time.Ticks);
            return;
        }

        await PauseAsync(AroundJump);
        Timeline.Jump(time.Ticks);
        await PauseAsync(2 * AroundJump);
    }

    public async Task AdvanceToAsync(DateTimeOffset instant)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(instant, Now);
        if ((instant - Now).Ticks > LongestWait)
        {
            await PauseAsync(AroundJump);
            Timeline.Jump((instant - Now).Ticks - AroundJump);
        }

        await PauseAsync((instant - Now).Ticks);
    }

    public async Task EvictAsync(Eviction eviction)
    {
        if (eviction == Eviction.Restart)
        {
            await RestartAsync(_faults, isCrash: false);
        }
        else if (eviction == Eviction.FullRestart)
        {
            await StopAllAsync();
            await SweepRecordsAsync();
            await StartAllAsync(_silos.Length);
        }
        else
        {
            // A bucket leaves in stages, and each stage waits for a timer.
            for (var stage = 0; stage < 3; stage++)
            {
                await AdvanceToAsync(Now.AddMinutes(2));
            }

            await SweepRecordsAsync();
        }
    }

    public async Task<bool> RestartAsync(int server, bool isCrash)
    {
        _faults++;
        var silo = _silos[server % _silos.Length];

        // The only silo hands its buckets to a successor that joins first, or else stores them.
        var hasSuccessor = _silos.Length == 1 && !isCrash && Timeline.Fate.Happens("a successor", 500);
        var successor = hasSuccessor ? _cluster.Start(Story.Silos.First(name => name != silo.Name)) : null;
        await UntilAsync(() => successor is null || (successor.IsReady && IsReady()));
        Timeline.Note($"book: {silo} {(isCrash ? "crashes" : "stops")}");
        if (isCrash)
        {
            _cluster.Crash(silo);
        }
        else
        {
            await silo.StopAsync();
        }

        await UntilAsync(() => _cluster.Members.GetSiloStatus(silo.Address) == SiloStatus.Dead);
        _silos[server % _silos.Length] = successor ?? _cluster.Start(silo.Name);
        await UntilAsync(() => IsReady() && HaveSameRules());
        await PauseAsync(Second);
        return isCrash;
    }

    public async Task<bool> SetClockBackAsync(TimeSpan time)
    {
        await StopAllAsync();
        _cluster.ClockOffset -= time.Ticks;
        await StartAllAsync(_silos.Length);
        return true;
    }

    public async Task<bool> RestoreAsync(Func<Task> duringBackup)
    {
        var backup = new Backup(_cluster.Disk);
        await duringBackup();
        await StopAllAsync();
        backup.Import();
        await StartAllAsync(_silos.Length);
        return true;
    }

    public bool Begin(Trouble trouble)
    {
        if (trouble == Trouble.Crash)
        {
            _crash = CrashSoonAsync();
        }
        else
        {
            _faults++;
            Set(trouble);
        }

        return true;
    }

    public Task MendAsync()
    {
        Set(Trouble.None);
        return _crash;
    }

    private void Set(Trouble trouble)
    {
        var (disk, network) = (_cluster.Disk, _cluster.Network);
        disk.SparesReads = trouble < Trouble.StorageFails;
        disk.SlowPerMille = trouble == Trouble.StorageSlow ? 500 : 0;
        (network.LostPerMille, network.LatePerMille) = trouble == Trouble.MessagesLost ? (200, 300) : (0, 0);
        (disk.FailPerMille, disk.SilentPerMille) = trouble switch
        {
            Trouble.WritesFail => (1000, 0),
            Trouble.WritesUnconfirmed => (0, 1000),
            Trouble.WritesFlaky or Trouble.StorageFails => (300, 300),
            _ => (0, 0),
        };
    }

    private async Task CrashSoonAsync()
    {
        // A call with its write takes about this long.
        await PauseAsync(Timeline.Fate.Between("the instant of a crash", 0, 4 * Millisecond));
        await RestartAsync((int)Timeline.Fate.Between("the silo that crashes", 0, _silos.Length - 1), isCrash: true);
    }

    private Task SweepRecordsAsync() =>
        _cluster.IsOfServers ? new DiskRecords(_cluster.Disk).SweepAsync(_client.Rules, Now) : Task.CompletedTask;

    private Task StartFirstAsync() =>
        StartAllAsync((_cluster.Mode == SiloMode.Awake ? 2 : 1) + (Timeline.Fate.Happens("a third silo", 250) ? 1 : 0));

    private async Task StartAllAsync(int silos)
    {
        _silos = Array.ConvertAll(Story.Silos[..silos], _cluster.Start);
        _client = new(_cluster, Story.Programs[0]);
        await UntilAsync(IsReady);
        await _client.StartAsync();
        await UntilAsync(HaveSameRules);
    }

    private async Task StopAllAsync()
    {
        _faults++;
        _client.Crash();
        foreach (var silo in _silos)
        {
            await silo.StopAsync();
            await PauseAsync(Second);
        }
    }

    private async Task RunAsync(BookSequence sequence)
    {
        await StartFirstAsync();
        _violation = await sequence.RunAsync(this, kind =>
        {
            Timeline.Note($"book: {kind} is done");
            _happened[kind] = _happened.GetValueOrDefault(kind) + 1;
        });
        Timeline.Stop();
    }

    private bool IsReady() => Array.TrueForAll(_silos, silo => silo.IsReady && silo.Members.CurrentSnapshot.Version == _cluster.Members.Version);

    private bool HaveSameRules() => Array.TrueForAll(
        _silos, silo => silo.Rules.Current.Version == _client.Rules.Current.Version && OverridesOf(silo).SetEquals(OverridesOf(_client)));

    private HashSet<KeyOverride> OverridesOf(Node node) => [.. node.Rules.Overrides.All().Where(each => each.IsInForce(Now.UtcTicks))];

    private async Task UntilAsync(Func<bool> isTrue)
    {
        while (!isTrue())
        {
            await PauseAsync(100 * Millisecond);
        }
    }

    private Task PauseAsync(long duration)
    {
        var pause = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Timeline.Add(Timeline.Now + duration, "the book goes on", pause.SetResult);
        return pause.Task;
    }
}
