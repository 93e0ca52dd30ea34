using System.Collections.Immutable;
using Orleans.Concurrency;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Grains.Membership;
using Throttle.Grains.Ownership;

namespace Throttle.Tests.Simulation.Runtime;

/// <summary>The simulated cluster: its processes, what connects them, and what Orleans would know about them.</summary>
internal sealed class Cluster
{
    private const long Millisecond = TimeSpan.TicksPerMillisecond;
    private const long HeartbeatTicks = 2 * TimeSpan.TicksPerSecond;

    // The times that follow from the default DetectionTime.
    private static readonly (long Least, long Most) FoundByConnections = (2000 * Millisecond, 4000 * Millisecond);
    private static readonly (long Least, long Most) FoundByProbes = (9000 * Millisecond, 12_000 * Millisecond);

    private readonly Dictionary<SiloAddress, Silo> _silos = [];
    private long _number;

    public Cluster(Timeline timeline, RuleSet firstRules)
    {
        (Timeline, FirstRules) = (timeline, firstRules);
        (Network, Router, Limits) = (new(this), new(this), new(timeline));
        IsOfServers = timeline.Fate.Happens("servers", 500);
        InlineOnError = timeline.Fate.Happens("inline limits fail closed", 500) ? OnError.Deny : OnError.Allow;
    }

    /// <summary>A silo has stopped because of a fault.</summary>
    public event Action<Silo>? Left;

    public Timeline Timeline { get; }

    public RuleSet FirstRules { get; }

    public Network Network { get; }

    public Router Router { get; }

    public Disk Disk { get; } = new();

    /// <summary>The permits that a persisted bucket writes ahead.</summary>
    public long BatchPermits { get; init; } = 100;

    /// <inheritdoc cref="Stories.Story.IsByMessage"/>
    public bool IsByMessage { get; init; }

    public SiloMode Mode { get; init; }

    /// <summary>Whether messages and storage operations take time.</summary>
    public bool HasLatency { get; set; } = true;

    /// <summary>Whether the application has its own directory cache, which knows no shards.</summary>
    public bool HasPlainCache { get; init; }

    /// <summary>Whether all shards open ahead of their keys, as in the product. Without it, far more openings meet a fault.</summary>
    public bool OpensUnusedShards { get; init; }

    /// <summary>How far the clocks of the machines are off at most, in ticks.</summary>
    public long MostClockOffset { get; init; }

    /// <summary>How far the clocks of all processes that start from now on are ahead, in ticks.</summary>
    public long ClockOffset { get; set; }

    /// <summary>The instants at which processes with buckets have ended.</summary>
    public IEnumerable<long> Ends => _silos.Values.Select(silo => silo.EndedAt).Concat(Servers.Select(server => server.EndedAt)).OfType<long>();

    /// <summary>The names of the regions beside the cluster.</summary>
    public string[] Regions { get; init; } = [];

    /// <summary>The times in which anything was wrong.</summary>
    public List<(long From, long To)> Troubles { get; } = [];

    /// <summary>The servers of the other regions, also those that have ended.</summary>
    public List<RegionServer> Servers { get; } = [];

    /// <summary>The times in which a silo went on that the others had declared dead.</summary>
    public List<Split> Splits { get; } = [];

    /// <summary>The buckets that a crash has ended: those of the silo, and those that a stopping silo has handed to it afterwards.</summary>
    public List<(string GrainKey, long At)> CrashedBuckets { get; } = [];

    public List<Loss> Losses { get; } = [];

    /// <summary>The clean stops. A silo that misses the goodbye takes one for a loss of the shards that had not opened yet.</summary>
    public List<Loss> Stops { get; } = [];

    /// <summary>Whether the silos have the settings of a server with a store, unlike those of an application.</summary>
    public bool IsOfServers { get; }

    /// <summary>The setting for the limits that come with the requests of greedy clients.</summary>
    public OnError InlineOnError { get; }

    /// <summary>The limits that rules have had.</summary>
    public LimitHistory Limits { get; }

    /// <summary>The deliveries of queued work, in order.</summary>
    public List<Attempt> Deliveries { get; } = [];

    /// <summary>The times in which the receiver of a rule gives one answer to all work. If they overlap, the last one counts.</summary>
    public List<(string Rule, long Until, WorkResult Answer)> FixedAnswers { get; } = [];

    /// <summary>The memory for queued work in each silo; null for plenty.</summary>
    public long? MaxQueuedBytes { get; init; }

    /// <summary>The instants at which machines went on whose clocks had stood still, and for how long.</summary>
    public List<(long Until, long For)> Freezes { get; } = [];

    /// <summary>The silos that took the time from their machines.</summary>
    public List<ColdStart> ColdStarts { get; } = [];

    /// <summary>The activation of each grain.</summary>
    public GrainDirectory Grains { get; } = new();

    /// <summary>The members, as the membership table has them.</summary>
    public ClusterMembershipSnapshot Members { get; private set; } = new(ImmutableDictionary<SiloAddress, ClusterMember>.Empty, new(0));

    /// <summary>The rows of the membership table.</summary>
    public List<MembershipEntry> Rows { get; } = [];

    /// <summary>The silos whose processes run, in the order of their start.</summary>
    public IEnumerable<Silo> Alive => _silos.Values.Where(silo => silo.IsAlive);

    /// <summary>Returns a number that was not used before.</summary>
    public long NextNumber() => ++_number;

    public Silo? Find(SiloAddress address) => _silos.GetValueOrDefault(address);

    /// <summary>Returns a process that answers for a region; null if none runs.</summary>
    public Node? FindRegion(string region) => region == Node.ClusterRegion
        ? Alive.FirstOrDefault(silo => silo.IsReady && !Network.IsCutOff(silo))
        : Servers.Find(server => server.Name == region && server.IsAlive);

    /// <summary>Whether each silo has its own activations of the grain.</summary>
    public static bool IsForEachSilo(GrainId grain) => Wire.GrainClasses[grain.Type].IsDefined(typeof(StatelessWorkerAttribute), inherit: false);

    /// <summary>Creates a silo and starts it.</summary>
    public Silo Start(string name)
    {
        var silo = new Silo(this, name, _silos.Count + 1);

        // A joining silo is not asked, and a stopping one may end before it is. After an answer, HearAnswer takes the cold start back.
        var staying = Alive.Where(other => !other.IsStopping && Members.GetSiloStatus(other.Address) != SiloStatus.Joining);
        if (_silos.Count > 0 && staying.All(other => other.PausedUntil > Timeline.Now || !Network.AreConnected(silo, other)))
        {
            var slowest = _silos.Values.Min(earlier => earlier.Clock.OffsetTicks - earlier.Clock.StoppedTicks);
            ColdStarts.Add(new(silo, silo.Clock.OffsetTicks - slowest, [.. Alive], [Timeline.Now]));
        }

        _silos.Add(silo.Address, silo);
        Rows.Add(new()
        {
            SiloAddress = silo.Address,
            SiloName = ServerRows.ServerName + name,
            HostName = name,
            StartTime = silo.Clock.GetUtcNow().UtcDateTime,
        });
        SetStatus(silo, SiloStatus.Joining);
        silo.After(0, "starts", () => _ = Timeline.WatchAsync(silo.StartAsync()));
        return silo;
    }

    /// <summary>Notes that an answer has arrived, by which one silo can learn the time of another.</summary>
    public void HearAnswer(Silo from, GrainCall call)
    {
        if (call.Caller is not Silo caller || caller == from)
        {
            return;
        }

        if (Members.GetSiloStatus(caller.Address) == SiloStatus.Joining)
        {
            ColdStarts.RemoveAll(start => start.Silo == caller);
        }

        if (call.Method == nameof(ISiloAgent.GetTimeAsync))
        {
            HearTime(from, caller);
        }
    }

    /// <summary>Notes that one silo has received the time of another.</summary>
    public void HearTime(Node from, Silo to)
    {
        if (ColdStarts.Find(start => start.Silo == from) is { } cold && cold.Silent.Remove(to))
        {
            cold.Instants.Add(Timeline.Now);
        }
    }

    /// <summary>Ends the process of a silo. The others find out after a while.</summary>
    public void Crash(Silo silo)
    {
        NoteLastHeartbeat(silo);
        silo.Crash();
        LoseMemoryOf(silo);
        DeclareDeadLater(silo, FoundByConnections);
    }

    /// <summary>Stops a silo because of a fault.</summary>
    public void Leave(Silo silo)
    {
        if (!silo.IsStopping)
        {
            _ = Timeline.WatchAsync(LeaveAsync());
        }

        async Task LeaveAsync()
        {
            await silo.StopAsync();
            Left?.Invoke(silo);
        }
    }

    /// <summary>Ends the process of a silo after its stop. If it cannot write its row, the others find out after a while.</summary>
    public void EndStop(Silo silo)
    {
        Stops.Add(new(silo, Timeline.Now, FindShardsBeside(silo)));
        if (Network.LacksStorage(silo.Name))
        {
            DeclareDeadLater(silo, FoundByConnections);
        }
        else
        {
            SetStatus(silo, SiloStatus.Dead);
        }

        silo.Crash();
    }

    /// <summary>The instant at which a silo last became active.</summary>
    public long LatestJoinAt { get; private set; }

    /// <summary>Whether a new silo could write its row, and would reach all active ones. Orleans lets no other one join.</summary>
    public bool MayJoin(string machine) =>
        !Network.LacksStorage(machine) && !Alive.Any(other => Network.IsBroken(machine, other.Name));

    /// <summary>Breaks the link between two machines. Orleans declares one dead only while no third silo reaches both.</summary>
    public void BreakLink(string one, string other)
    {
        Network.BreakLink(one, other);
        LookAtLink(one, other);
    }

    /// <summary>Ends a silo that was declared dead. It may have taken shards since, from a host that had not heard of that yet.</summary>
    public void EndDeclaredDead(Silo silo)
    {
        var taken = silo.Get<OwnedBuckets>().Shards.All.Where(shard => shard.IsHeld).Select(shard => shard.Number);
        Losses.Find(loss => loss.Silo == silo)?.KeptShards.ExceptWith(taken);
        silo.Crash();
    }

    /// <summary>Notes that all activations and rows of a silo have ended as in a crash.</summary>
    public void LoseMemoryOf(Silo silo)
    {
        NoteLoss(silo);
        Array.ForEach(silo.Activated, LoseInCrash);
        CrashedBuckets.AddRange(silo.Get<OwnedBuckets>().GrainKeys.Order(StringComparer.Ordinal).Select(key => (key, Timeline.Now)));
    }

    /// <summary>Notes that a crash has ended a grain.</summary>
    public void LoseInCrash(GrainId grain) => CrashedBuckets.Add((grain.Key.ToString()!, Timeline.Now));

    /// <summary>Cuts a silo off from the others. They declare it dead after a while, and it learns of that later.</summary>
    public void CutOff(Silo silo)
    {
        Network.CutOff(silo, isCutOff: true);
        DeclareDeadLater(silo, FoundByProbes);
    }

    /// <summary>Lets a process stand still. If it is a silo, the others may declare it dead, and it learns of that later.</summary>
    /// <param name="node">The process.</param>
    /// <param name="duration">The time in ticks.</param>
    /// <param name="stopsClock">Whether its clock stands still, too, as that of a frozen virtual machine.</param>
    public void Pause(Node node, long duration, bool stopsClock)
    {
        node.PausedUntil = Timeline.Now + duration;
        if (stopsClock)
        {
            node.Clock.StoppedTicks += duration;
            Freezes.Add((node.PausedUntil, duration));
        }

        if (node is Silo silo)
        {
            DeclareDeadLater(silo, FoundByProbes);
        }
    }

    /// <summary>Connects a silo to the others again.</summary>
    public void Reconnect(Silo silo)
    {
        Network.CutOff(silo, isCutOff: false);
        Tell(silo);
    }

    /// <summary>Changes the state of a silo. The others hear of it soon.</summary>
    public void SetStatus(Silo silo, SiloStatus status)
    {
        var row = Rows.First(row => row.SiloAddress.Equals(silo.Address));
        if (row.Status == SiloStatus.Dead)
        {
            return;
        }

        row.Status = status;
        LatestJoinAt = status == SiloStatus.Active ? Timeline.Now : LatestJoinAt;
        if (silo.IsAlive)
        {
            row.IAmAliveTime = silo.Clock.GetUtcNow().UtcDateTime;
        }

        Members = new(Members.Members.SetItem(silo.Address, new(silo.Address, status, silo.Name)), new(Members.Version.Value + 1));
        if (status == SiloStatus.Dead)
        {
            Grains.Remove(silo);
        }

        // A silo that changes its own state knows this at once.
        if (status != SiloStatus.Dead)
        {
            silo.See(Members);
        }

        foreach (var other in Alive)
        {
            Tell(other);
        }
    }

    /// <summary>Returns the silo through which a program beside the cluster sends a call; null if it reaches none.</summary>
    public Silo? GatewayOf(GrainCall call)
    {
        var gateways = Members.Members.Values.Where(member => member.Status == SiloStatus.Active).Select(member => _silos[member.SiloAddress])
            .Concat(Alive.Where(silo => Network.IsCutOff(silo)))
            .Where(silo => silo.IsAlive && Network.AreConnected(call.Caller, silo))
            .Distinct().OrderBy(silo => silo.Address).ToArray();
        return gateways.Length == 0 ? null : gateways[(int)(call.Target.GetUniformHashCode() % gateways.Length)];
    }

    /// <summary>A server writes a heartbeat into its row every two seconds.</summary>
    private void NoteLastHeartbeat(Silo silo)
    {
        var row = Rows.First(row => row.SiloAddress.Equals(silo.Address));
        var running = silo.Clock.GetUtcNow().UtcDateTime - row.IAmAliveTime;
        var heartbeats = Math.Max(0, running.Ticks / HeartbeatTicks);
        row.IAmAliveTime = row.IAmAliveTime.AddTicks(heartbeats * HeartbeatTicks);
    }

    private void NoteLoss(Silo silo)
    {
        if (!Losses.Exists(loss => loss.Silo == silo))
        {
            Losses.Add(new(silo, Timeline.Now, FindShardsBeside(silo)));
        }
    }

    private HashSet<int> FindShardsBeside(Silo silo)
    {
        var others = Alive.Where(other => other != silo && Members.GetSiloStatus(other.Address) != SiloStatus.Dead);
        var open = others.SelectMany(other => other.Get<OwnedBuckets>().Shards.All).Where(shard => shard.State == ShardState.Open);
        return [.. open.Select(shard => shard.Number)];
    }

    private void LookAtLink(string one, string other) => Timeline.Add(Timeline.Now + FoundByProbes.Most, "Orleans probes the link", () =>
    {
        var members = Alive.Where(silo => Members.GetSiloStatus(silo.Address) == SiloStatus.Active && !Network.IsCutOff(silo)).ToArray();
        if (members is [var first, var second] && !Network.AreConnected(first, second))
        {
            // It still reaches the store, so it reads of its death there.
            CutOff(second);
            Timeline.Add(Timeline.Now + FoundByProbes.Most + HeartbeatTicks, $"{second} reads its row", () => Reconnect(second));
        }

        LookAtLink(one, other);
    });

    private void Tell(Silo silo)
    {
        if (!Network.IsCutOff(silo))
        {
            var members = Members;
            silo.After(Timeline.Fate.Between($"{silo} hears of members", Millisecond / 10, 300 * Millisecond), $"sees version {members.Version.Value} of the members", () => silo.See(members));
        }
    }

    private void DeclareDeadLater(Silo silo, (long Least, long Most) after) => Timeline.Add(
        Timeline.Now + Timeline.Fate.Between($"{silo} is found dead", after.Least, after.Most), $"the others look for {silo}", () =>
        {
            var isPaused = silo.PausedUntil > Timeline.Now;
            if (Network.IsStorageDown)
            {
                DeclareDeadLater(silo, FoundByConnections);
            }
            else if (!silo.IsAlive || Network.IsCutOff(silo) || isPaused)
            {
                Timeline.Note($"the others declare {silo} dead");
                if (silo.IsAlive)
                {
                    NoteLoss(silo);
                    Splits.Add(new(silo, Timeline.Now, isPaused) { IsBlind = silo.Members.Active.Length == 1 && !Network.ReachesStorage(silo) });
                }

                foreach (var cold in ColdStarts.Where(start => start.Silent.Contains(silo)))
                {
                    cold.Instants.Add(Timeline.Now);
                }

                SetStatus(silo, SiloStatus.Dead);
            }
        });
}
