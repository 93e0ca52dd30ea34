using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Placement;
using Orleans.Runtime.Placement;
using Throttle.Grains;
using Throttle.Grains.Membership;
using Throttle.Grains.Outages;
using Throttle.Grains.Shards;
using Throttle.Grains.Snapshots;

namespace Throttle.Tests.Simulation.Runtime;

/// <summary>A silo, which runs Throttle's own services and grains. Programs in its process can ask it, too.</summary>
internal sealed class Silo : Node, IGrainContextAccessor, IPlacementContext
{
    // Orleans collects buckets after two minutes without a call. Here it is sooner, so that it happens in every run.
    private const long CollectionAge = 5 * TimeSpan.TicksPerSecond;
    private static readonly TimeSpan ShutdownPatience = TimeSpan.FromSeconds(20);
    private readonly Dictionary<GrainId, Activation> _activations = [];
    private bool _isReady;
    private bool _hasFailedToStart;

    public Silo(Cluster cluster, string name, int number)
        : base(cluster, name)
    {
        Address = SiloAddress.New(System.Net.IPAddress.Loopback, 11111, number);
        Members = new(this);
        Services = SiloServices.Create(this);
        Lifecycle = new();
        Rules.Changed += rules => cluster.Limits.Add(this, rules);
    }

    public SiloAddress Address { get; }

    public Membership Members { get; }

    public bool IsStopping { get; private set; }

    /// <summary>The activation whose grain is being created.</summary>
    public Activation? Creating { get; set; }

    IGrainContext IGrainContextAccessor.GrainContext => Creating!;

    /// <summary>Whether the silo is certain to reach storage while it is cut off from the others.</summary>
    public bool KeepsStorage { get; set; }

    /// <summary>The grains that have an activation here.</summary>
    public GrainId[] Activated => [.. _activations.Keys];

    /// <summary>The keys of the grains that were ever activated here, or were sent here by a move.</summary>
    public HashSet<string> Received { get; } = new(StringComparer.Ordinal);

    /// <summary>The instants at which silos first saw this one as dead, or had waited for its heartbeat.</summary>
    public List<long> DeathsNoticedAt { get; } = [];

    SiloAddress IPlacementContext.LocalSilo => Address;

    SiloStatus IPlacementContext.LocalSiloStatus => Members.CurrentSnapshot.GetSiloStatus(Address);

    private SiloLifecycle Lifecycle { get; }

    /// <summary>Whether the silo has started, and does not stop yet.</summary>
    public override bool IsReady => _isReady;

    public override IServiceProvider Services { get; }

    /// <summary>Starts the silo, and lets it join the cluster.</summary>
    public async Task StartAsync()
    {
        foreach (var part in Services.GetServices<ILifecycleParticipant<ISiloLifecycle>>())
        {
            part.Participate(Lifecycle);
        }

        Subscribe(ServiceLifecycleStage.BecomeActive, () => Cluster.SetStatus(this, SiloStatus.Active), ShutDownAsync);
        Subscribe(ServiceLifecycleStage.GrainDeactivation, () => { }, DeactivateAllAsync);
        try
        {
            await Lifecycle.StartAsync();
        }
        catch (OperationCanceledException) when (IsStopping)
        {
            return;
        }
        catch (OrleansConfigurationException) when (Get<FaultWatch>().Unhealthy.IsCompleted)
        {
            _hasFailedToStart = true;
            Cluster.Leave(this);
            return;
        }

        NoteDeathsOfFirstStart();
        _isReady = !IsStopping;
        Collect();
    }

    /// <summary>Stops the silo in good order. Its buckets move to the others.</summary>
    public async Task StopAsync()
    {
        (_isReady, IsStopping) = (false, true);
        using var patience = new CancellationTokenSource(_hasFailedToStart ? TimeSpan.Zero : ShutdownPatience, Clock);
        foreach (var service in Services.GetServices<IHostedService>())
        {
            await service.StopAsync(patience.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        using var ending = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, Get<SiloLife>().WithoutTable);
        await Lifecycle.StopAsync(ending.Token);
        if (!Get<SiloStop>().IsClean)
        {
            Cluster.LoseMemoryOf(this);
        }

        Cluster.EndStop(this);
    }

    /// <summary>Stops the silo after the time in which its load balancer notices, unless it stops or ends by then.</summary>
    public void LeaveLater()
    {
        _isReady = false;
        var delay = Cluster.Timeline.Fate.Between("drain delay", 0, 5 * TimeSpan.TicksPerSecond);
        After(delay, "stops because of a fault", () => Cluster.Leave(this));
    }

    /// <summary>Learns about the members. A silo that was declared dead ends itself.</summary>
    public void See(ClusterMembershipSnapshot snapshot)
    {
        if (snapshot.Version <= Members.CurrentSnapshot.Version)
        {
            return;
        }

        var before = Members.CurrentSnapshot;
        Members.See(snapshot);
        foreach (var member in snapshot.Members.Values.Where(member => member.Status == SiloStatus.Dead))
        {
            if (before.Members.GetValueOrDefault(member.SiloAddress)?.Status != SiloStatus.Dead)
            {
                Cluster.Find(member.SiloAddress)!.DeathsNoticedAt.Add(Cluster.Timeline.Now);
            }

            Calls.BreakOff(member.SiloAddress);
        }

        if (snapshot.GetSiloStatus(Address) == SiloStatus.Dead)
        {
            After(TimeSpan.TicksPerMillisecond, "ends itself, because it was declared dead", () => Cluster.EndDeclaredDead(this));
        }
    }

    /// <summary>Whether the silo has an activation of the grain.</summary>
    public bool Has(GrainId grain) => _activations.ContainsKey(grain);

    /// <summary>Receives a call for a grain or for the silo itself. It creates the grain if no silo has it.</summary>
    public void Receive(GrainCall call)
    {
        if (SystemTargetGrainId.IsSystemTargetGrainId(call.Target))
        {
            _ = Cluster.Timeline.WatchAsync(AnswerAsync(call));
        }
        else if (_activations.TryGetValue(call.Target, out var activation) || (activation = TryActivate(call.Target, null, null)) is not null)
        {
            activation.Receive(call);
        }
        else
        {
            call.Forwards++;
            Cluster.Router.SendFrom(this, call);
        }
    }

    /// <summary>Creates an activation, unless another silo has one.</summary>
    public Activation? TryActivate(GrainId grain, MovedValues? moved, ActivationId? previous)
    {
        var activation = new Activation(this, grain);

        var usesDirectory = !grain.Type.Equals(BucketPlacement.Buckets);
        if (!Cluster.IsForEachSilo(grain) && (!Members.Active.Contains(Address) || (usesDirectory && !TryRegister(activation, previous))))
        {
            return null;
        }

        _activations[grain] = activation;
        Received.Add($"{grain.Key}");
        _ = Cluster.Timeline.WatchAsync(activation.StartAsync(moved));
        return activation;
    }

    /// <summary>Returns the silo on which this one would create a grain; null if it finds none.</summary>
    public async Task<Silo?> PlaceAsync(GrainId grain)
    {
        var active = Members.Active;
        if (active.Length == 0)
        {
            return null;
        }

        var placement = Services.GetServices<IPlacementStrategyResolver>().FirstOrDefault(any => any.TryResolvePlacementStrategy(grain.Type, null!, out _));
        if (placement is null)
        {
            return Wire.GrainClasses[grain.Type].IsDefined(typeof(PreferLocalPlacementAttribute), inherit: false) && active.Contains(Address) ? this
                : Cluster.Find(active[(int)(grain.GetUniformHashCode() & int.MaxValue) % active.Length]);
        }

        try
        {
            return Cluster.Find(await ((IPlacementDirector)placement).OnAddActivation((PlacementStrategy)placement, new(grain, [], default, 0), this));
        }
        catch (SiloUnavailableException)
        {
            return null;
        }
    }

    SiloAddress[] IPlacementContext.GetCompatibleSilos(PlacementTarget target) => Members.Active;

    IReadOnlyDictionary<ushort, SiloAddress[]> IPlacementContext.GetCompatibleSilosWithVersions(PlacementTarget target) => throw new NotSupportedException();

    /// <summary>Moves an activation to the silo of a hint, or else to the one on which it would now be created.</summary>
    /// <returns>Whether it has moved.</returns>
    public async Task<bool> MoveAsync(Activation activation, SiloAddress? hint)
    {
        var target = hint is not null && Members.Active.Contains(hint) ? Cluster.Find(hint) : await PlaceAsync(activation.GrainId);
        if (target is null || target == this)
        {
            return false;
        }

        target.Received.Add($"{activation.GrainId.Key}");
        var values = new MovedValues();
        (activation.GrainInstance as IGrainMigrationParticipant)?.OnDehydrate(values);
        var answer = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        Cluster.Network.Send(
            this,
            target,
            $"moves {activation.GrainId.Key}",
            () =>
            {
                // Orleans keeps an activation that exists already, even one that is ending, and discards the state that arrives.
                var isAccepted = target.Has(activation.GrainId) || target.TryActivate(activation.GrainId, values, activation.ActivationId) is not null;
                Cluster.Network.Send(target, this, $"has received {activation.GrainId.Key}", () => answer.TrySetResult(isAccepted), () => { });
            },
            () =>
            {
                // A silo that was stopped has told the others before its end.
                if (Cluster.Members.GetSiloStatus(target.Address) == SiloStatus.Active)
                {
                    Cluster.LoseInCrash(activation.GrainId);
                }

                answer.TrySetResult(false);
            });
        return await answer.Task.WaitAsync(ShutdownPatience, Clock);
    }

    /// <summary>Removes an activation that has ended.</summary>
    public void Forget(Activation activation, bool isMoved = false)
    {
        _activations.Remove(activation.GrainId);
        if (!isMoved && !Cluster.Network.IsCutOff(this))
        {
            Cluster.Grains.Remove(activation);
        }
    }

    private bool TryRegister(Activation activation, ActivationId? previous)
    {
        // The directory knows of the death of a silo before the silo does.
        var version = Cluster.Members.Version;
        activation.Address = new() { GrainId = activation.GrainId, SiloAddress = Address, ActivationId = activation.ActivationId, MembershipVersion = version };
        return !Cluster.Network.IsCutOff(this) && Cluster.Members.GetSiloStatus(Address) != SiloStatus.Dead && Cluster.Grains.TryAdd(activation, previous);
    }

    private async Task AnswerAsync(GrainCall call)
    {
        using var request = (Orleans.Serialization.Invocation.IInvokable)Wire.Read<object>(call.Request);
        var isSignal = call.Method == nameof(ISiloAgent.GetTimeAsync) && request.GetArgument(0) is not 0L;
        if (isSignal || call.Method == nameof(ISiloAgent.AskEachAsync))
        {
            Cluster.HearTime(call.Caller, this);
        }

        request.SetTarget(new AgentTarget(Get<ISiloAgent>()));
        Cluster.Router.Answer(this, call, await request.Invoke());
    }

    /// <summary>Orleans tries to write the status until the time of the stop is over.</summary>
    private async Task ShutDownAsync(CancellationToken patience)
    {
        while (Cluster.Network.LacksStorage(Name))
        {
            await Task.Delay(TimeSpan.FromSeconds(1), Clock, patience);
        }

        Cluster.SetStatus(this, SiloStatus.ShuttingDown);
    }

    private void Subscribe(int stage, Action start, Func<CancellationToken, Task> stop) => Lifecycle.Subscribe(
        Name,
        stage,
        _ =>
        {
            start();
            return Task.CompletedTask;
        },
        stop);

    private async Task DeactivateAllAsync(CancellationToken patience)
    {
        var all = _activations.Values.ToArray();
        Array.ForEach(all, activation => activation.Deactivate(new(DeactivationReasonCode.ShuttingDown, "The silo stops."), patience));
        await Task.WhenAll(all.Select(activation => activation.Deactivated)).WaitAsync(patience);
    }

    private void Collect() => After(CollectionAge / 2, "collects idle grains", () =>
    {
        var now = Cluster.Timeline.Now;
        foreach (var idle in _activations.Values.Where(a => a.IsIdle && now - a.LastUsedAt >= CollectionAge && now >= a.KeptUntil).ToArray())
        {
            idle.Deactivate(new(DeactivationReasonCode.ActivationIdle, "Nobody has used it lately."));
        }

        Collect();
    });

    /// <summary>Without a witness, a death counts from the end of the wait for the next heartbeat, which is a part of the start.</summary>
    private void NoteDeathsOfFirstStart()
    {
        if (Cluster.Alive.Any(silo => silo.IsReady))
        {
            return;
        }

        var options = Services.GetRequiredService<IOptions<ClusterMembershipOptions>>().Value;
        var since = Cluster.Timeline.Now - options.IAmAliveTablePublishTimeout.Ticks;
        foreach (var loss in Cluster.Losses.Concat(Cluster.Stops).Where(loss => loss.At >= since))
        {
            loss.Silo.DeathsNoticedAt.Add(Cluster.Timeline.Now);
        }
    }
}
