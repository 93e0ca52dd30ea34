using System.Globalization;
using Throttle.Client;
using Throttle.Grains.Membership;
using Throttle.Grains.Outages;
using Throttle.Grains.Snapshots;
using Throttle.Grains.Upkeep;
using Throttle.Tests.Simulation.Checks;
using Throttle.Tests.Simulation.Runtime;

namespace Throttle.Tests.Simulation.Stories;

/// <summary>Lets a story happen, and collects what went wrong.</summary>
internal sealed class Run
{
    private readonly Dictionary<string, Node> _nodes = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, long> _happened = new(StringComparer.Ordinal);
    private readonly Story _story;
    private int _faults;

    private Run(Story story, Action<string>? trace)
    {
        _story = story;
        Cluster = new(new(story.Seed) { Trace = trace }, story.Rules)
        {
            BatchPermits = story.BatchPermits,
            MostClockOffset = story.MostClockOffset,
            Regions = story.Regions,
            IsByMessage = story.IsByMessage,
            Mode = story.Mode,
            OpensUnusedShards = story.Seed % 8 == 3 || story.Steps.Any(step => step is ExpectAnswers),
            HasPlainCache = story.HasPlainCache,
            MaxQueuedBytes = story.MaxQueuedBytes,
        };
        Array.ForEach(story.CallLimits, limit => Cluster.Limits.Add(RuleChoice.InCalls, limit));
        var inline = RuleChoice.OfCalls(story.CallLimits[0]) with { OnError = Cluster.InlineOnError };
        Innocents = new(Cluster, story.Steps.FirstOrDefault(step => step is Fault and not StopSilo)?.At ?? long.MaxValue);
        Cluster.Router.Handled += Innocents.NoteRun;
        Cluster.Left += Replace;
        (Observer, Ledger, Slots) = (new([.. story.Rules.Rules, inline], Cluster), new(), new(story.Rules, Cluster));
        var mayLose = story.Steps.Any(step => step is Fault fault && fault is not BreakStorage && !KeepsMemory(fault));
        Work = story.Rules.Rules.Where(rule => rule.Deliver is not null)
            .ToDictionary(rule => rule.Id, rule => new WorkWatch(rule, Cluster, mayLose), StringComparer.Ordinal);
    }

    public Cluster Cluster { get; }

    public Observer Observer { get; }

    public InnocentWatch Innocents { get; }

    public Ledger Ledger { get; }

    public SlotWatch Slots { get; }

    /// <summary>The watch of each rule of queued work.</summary>
    public Dictionary<string, WorkWatch> Work { get; }

    /// <summary>The promises that steps have found broken.</summary>
    public List<string> Violations { get; } = [];

    /// <summary>Runs a story to its end.</summary>
    /// <param name="story">The story.</param>
    /// <param name="trace">Receives a line for each event; null for none.</param>
    public static Outcome Of(Story story, Action<string>? trace = null)
    {
        var run = new Run(story, trace);
        using var drops = new DropWatch();
        run.Cluster.Timeline.Add(0, "the cluster starts", run.Begin);
        foreach (var step in story.Steps)
        {
            run.Cluster.Timeline.Add(step.At, $"{step}", () => run.Do(step));
        }

        run.Cluster.Timeline.Add(Story.End - (10 * TimeSpan.TicksPerSecond), "everything must have recovered", run.CheckRecovery);
        run.Cluster.Timeline.Run(Story.End);
        string[] violations = [.. run.Judge(), .. drops.Violations];
        return new(run.Cluster.Timeline.Steps, run._faults, run._happened, run.Cluster.Timeline.Hash, violations);
    }

    /// <summary>Writes a duration in seconds.</summary>
    public static string Seconds(long ticks) => string.Create(CultureInfo.InvariantCulture, $"{ticks / (double)TimeSpan.TicksPerSecond:0.###} s");

    /// <summary>Returns a process that runs.</summary>
    public Node? Find(string name) => _nodes.GetValueOrDefault(name) is { IsAlive: true } node ? node : null;

    /// <summary>Returns a silo that runs and takes part in the cluster.</summary>
    public Silo? SiloAt(string name) => Find(name) is Silo silo && silo.Members.Active.Contains(silo.Address) && !Cluster.Network.IsCutOff(silo) ? silo : null;

    /// <summary>Starts a silo as soon as it can join, unless one with this name runs.</summary>
    public void Start(string silo)
    {
        if (Find(silo) is not null)
        {
            return;
        }

        if (Cluster.MayJoin(silo))
        {
            _nodes[silo] = Cluster.Start(silo);
        }
        else
        {
            After(5 * TimeSpan.TicksPerSecond, $"{silo} tries to join again", () => Start(silo));
        }
    }

    /// <summary>Starts the server of another region.</summary>
    public void StartRegion(string region)
    {
        var server = new RegionServer(Cluster, region);
        Cluster.Servers.Add(server);
        _nodes[region] = server;
    }

    public void After(long delay, string what, Action action) => Cluster.Timeline.Add(Cluster.Timeline.Now + delay, what, action);

    /// <summary>Returns a process that can ask the cluster; null if it does not run, stands still, starts or stops.</summary>
    public Node? Ready(string name) => Find(name) is { IsReady: true } node && node.PausedUntil <= Cluster.Timeline.Now ? node : null;

    /// <summary>Lets something go on. The run fails if it does.</summary>
    /// <returns>True.</returns>
    public bool Watch(Task task)
    {
        _ = Cluster.Timeline.WatchAsync(task);
        return true;
    }

    /// <summary>Waits in the time of the simulation.</summary>
    public Task PauseAsync(long duration, string what)
    {
        var pause = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        After(duration, what, pause.SetResult);
        return pause.Task;
    }

    /// <summary>Asks until there is an answer, from another process if this one cannot ask.</summary>
    /// <param name="caller">The process.</param>
    /// <param name="what">The call in words.</param>
    /// <param name="ask">Returns the answer, or null to ask again.</param>
    public async Task<T> RepeatAsync<T>(string caller, string what, Func<Node, Task<T?>> ask)
        where T : class
    {
        while (true)
        {
            if ((Ready(caller) ?? Ready(Story.Programs[0])) is { } node && await FirstOfAsync(node, ask(node)) is { } answer)
            {
                return answer;
            }

            await PauseAsync(TimeSpan.TicksPerSecond, $"again, {what}");
        }
    }

    /// <summary>Returns the result of a call of a process; null if the process ends before, or if the call fails.</summary>
    public async Task<T?> FirstOfAsync<T>(Node node, Task<T> call)
        where T : class?
    {
        while (!call.IsCompleted && node.IsAlive)
        {
            await Task.WhenAny(call, PauseAsync(TimeSpan.TicksPerSecond, $"{node} waits for an answer"));
        }

        return call.IsCompletedSuccessfully ? await call : null;
    }

    public void Do(Step step)
    {
        if (step.Do(this))
        {
            if (step is Fault fault)
            {
                _faults++;
                Cluster.Troubles.Add((fault.At, fault.At + fault.For));
            }

            Count(step.GetType().Name);
        }
    }

    /// <summary>Notes that something has happened, for the summary of a run.</summary>
    public void Count(string kind) => _happened[kind] = _happened.GetValueOrDefault(kind) + 1;

    private static bool KeepsMemory(Fault fault) =>
        fault is StopSilo or BreakHandover { IsHarmless: true } or LoseStore or BreakLink or StoreOutage;

    /// <summary>Asks for every key. Nobody has asked for so long that all buckets are full again.</summary>
    private void CheckRecovery()
    {
        foreach (var ask in _story.Steps.OfType<Ask>().DistinctBy(ask => (ask.Rule, ask.Key)))
        {
            (ask with { Caller = Story.Programs[0], Permits = 1, MaxWait = 0, MustSucceed = ask.Rule != RuleChoice.Shared || Cluster.Troubles.Count == 0 }).Do(this);
        }

        foreach (var key in _story.Steps.OfType<Buy>().Select(buy => buy.Key).Distinct(StringComparer.Ordinal))
        {
            Watch(CompareAsync(key));
        }

        foreach (var work in Work.Values)
        {
            Watch(work.ListDeadLettersAsync(Ready(Story.Programs[0])!));
        }
    }

    private async Task CompareAsync(string key)
    {
        var shown = await Ready(Story.Programs[0])!.Throttle.InspectAsync(RuleChoice.Balance, key);
        Ledger.Compare(key, shown!.Value.Limiter.Remaining);
    }

    private string[] Judge() => Cluster.Timeline.Error is { } error
        ? [$"{Outcome.Failed} {error}"]
        : [.. Violations, .. Observer.Judge(), .. Innocents.Violations, .. Ledger.Judge(), .. Slots.Judge(),
            .. Work.Values.SelectMany(work => work.Judge()), .. JudgeStops(), .. JudgeOwners()];

    /// <summary>Storage keeps a second owner from granting too much, so only its conflicts show that there was one.</summary>
    /// <remarks>The records of the snapshots and of the claim on the queues have no owner. All silos write them.</remarks>
    private IEnumerable<string> JudgeOwners() => _story.Steps.Any(step => step is Fault and not (CrashRegion or CutOffRegion))
        ? []
        : Cluster.Disk.Conflicts.Except([SnapshotStore.Name.GrainId, RecordNames.Claim.GrainId])
            .Select(grain => $"{grain} had two owners, although nothing has failed");

    /// <summary>A loss excuses much, so stops alone must not cause one.</summary>
    private IEnumerable<string> JudgeStops()
    {
        var faults = _story.Steps.OfType<Fault>();
        if (!faults.All(fault => KeepsMemory(fault) || fault is CrashRegion or CutOffRegion))
        {
            return [];
        }

        var counting = Cluster.Alive.Where(silo => silo.Get<ClusterLosses>().LatestLoss > 0);
        return counting.Concat(Cluster.Losses.Select(loss => loss.Silo))
            .Select(silo => $"{silo} counts a loss, although silos have only joined or stopped");
    }

    /// <summary>Starts a silo that has left again. Only a fault of its own may have made it leave.</summary>
    private void Replace(Silo silo)
    {
        Count("Leave");
        var mayLeave = _story.Steps.Any(step => step is LoseStore or BreakLink or DisturbNetwork or BreakStorage or CutOffSilo);
        var mayLeaveAgain = _story.Steps.Count(step => step is Fault) > 1 || !_story.Steps.Any(step => step is LoseStore or BreakLink);
        if (!mayLeave || (_happened["Leave"] > 1 && !mayLeaveAgain))
        {
            Violations.Add($"{silo} leaves at {Seconds(Cluster.Timeline.Now)}, although no other silo does better");
        }

        After(TimeSpan.TicksPerSecond, $"a new silo starts as {silo.Name}", () => Start(silo.Name));
    }

    /// <summary>The supervisor of an application checks its health, and stops it when that fails.</summary>
    private void Supervise() => After(2 * TimeSpan.TicksPerSecond, "the supervisor looks", () =>
    {
        foreach (var silo in Cluster.Alive.Where(silo => Ready(silo.Name) is not null))
        {
            if (silo.Get<FaultWatch>().Fault is not null)
            {
                Cluster.Leave(silo);
            }
            else if (Cluster.Network.LacksStorage(silo.Name))
            {
                Watch(silo.Get<IStorageProbe>().CheckAsync(CancellationToken.None));
            }
        }

        Supervise();
    });

    private void Begin()
    {
        if (!Cluster.IsOfServers)
        {
            Supervise();
        }

        Array.ForEach(_story.FirstSilos, Start);
        Array.ForEach(_story.Regions, StartRegion);
        foreach (var name in Story.Programs)
        {
            var program = new ClientProgram(Cluster, name);
            _nodes.Add(name, program);
            program.After(TimeSpan.TicksPerSecond, "starts", () => Watch(program.StartAsync()));
        }
    }
}
