using Microsoft.Extensions.DependencyInjection;
using Throttle.Client;
using Throttle.Client.Buckets;
using Throttle.Client.Rules;
using Throttle.Client.Usage;
using Throttle.Core.Engine;
using Throttle.Grains.Buckets;
using Throttle.Grains.Hosting;
using Throttle.Grains.Membership;
using Throttle.Grains.MemberTables;
using Throttle.Grains.Outages;
using Throttle.Grains.Ownership;
using Throttle.Grains.Queues;
using Throttle.Grains.Regions;
using Throttle.Grains.Shards;
using Throttle.Grains.Snapshots;
using Throttle.Grains.Stores;
using Throttle.Grains.Upkeep;

namespace Throttle.Grains.Lifecycle;

/// <summary>Lists all steps of a silo's start and stop, in their order.</summary>
/// <remarks>
/// Orleans runs the stages upwards at a start, and downwards at a stop. The steps of one stage begin in the order of
/// this list, and run at the same time.
/// </remarks>
internal sealed class SiloSteps(IServiceProvider services) : ILifecycleParticipant<ISiloLifecycle>
{
    private const int First = ServiceLifecycleStage.First;
    private const int BeforeOrleans = ServiceLifecycleStage.RuntimeInitialize - 1;

    // Orleans writes the silo's row into the membership table.
    private const int BeforeRow = Row - 1;
    private const int Row = ServiceLifecycleStage.AfterRuntimeGrainServices;
    private const int AfterRow = Row + 1;
    private const int Providers = ServiceLifecycleStage.ApplicationServices;

    // Orleans has checked the connections, and the silo gets no grains yet.
    private const int Peers = ServiceLifecycleStage.ValidateInitialConnectivity + 1;
    private const int Time = Peers + 1;
    private const int LastTime = Time + 1;
    private const int Losses = LastTime + 1;
    private const int LoneRestore = Losses + 1;

    // At a stop, Orleans sets the silo's status, ends its grains, and hands its part of the grain directory over.
    private const int AfterDirectory = Directory - 1;
    private const int Directory = ServiceLifecycleStage.GrainDirectoryShutdown;
    private const int Activations = ServiceLifecycleStage.GrainDeactivation;
    private const int Status = ServiceLifecycleStage.BecomeActive;

    private const int Active = ServiceLifecycleStage.Active;
    private const int WithRules = Active + 1;
    private const int Last = ServiceLifecycleStage.Last;

    private SiloContext Silo => field ??= Get<SiloContext>();

    public void Participate(ISiloLifecycle lifecycle)
    {
        Connect(lifecycle);
        var steps = new StepList(lifecycle, services);
        ListJoin(steps);
        ListServing(steps);
        ListHandover(steps);
        ListLeaving(steps);
    }

    private void Connect(ISiloLifecycle lifecycle)
    {
        Get<UnsweptStorageNotice>().Log();
        if (Get<HostMembership>().MayBeMixed)
        {
            Get<ThrottleDirectory>().Connect(lifecycle);
        }

        Get<TwinGuard>().WarnOfFallback();
        Get<FailedStart>().Watch(lifecycle);
        var buckets = Get<BucketContext>();
        Silo.Rules.Changed += _ => buckets.SpreadRules();
    }

    private void ListJoin(StepList steps)
    {
        steps.Start<MemberWatch>(BeforeOrleans, watch => watch.CountHeartbeats());
        steps.Start<StartCheck>(BeforeOrleans, (check, token) => check.CheckStoreAsync(token));
        steps.Start<IServerSteps>(BeforeRow, (server, token) => server.CheckMembersAsync(token));
        steps.Start<SiloLife>(Row, life => life.Enter(SiloPhase.Joining));

        // An import writes its marker and then looks for silos, so one of the two sees the other.
        steps.Start<StartCheck>(AfterRow, (check, token) => check.CheckImportAsync(token));
        steps.Start<StoreWatch>(Providers, watch => watch.Start());
        steps.Start<StoreRisks>(Providers, (risks, _) => risks.StartAsync());
        steps.Start<MemberWatch>(Providers, watch => watch.Start());
        if (Get<HostMembership>().MayBeMixed)
        {
            steps.Start<ThrottleDirectory>(Peers, (directory, token) => directory.CheckJoinAsync(token));
        }

        steps.Start<FaultWatch>(Peers, (watch, token) => watch.AwaitStoreAsync(token));

        // Losses arrive as ages, which become instants of the cluster's time.
        steps.Start<ClockWatch>(Time, (clock, token) => clock.JoinAsync(token));
        steps.Start<LastKnownTime>(LastTime, (time, token) => time.ContinueAsync(token));
        steps.Start<LossWatch>(Losses, (watch, token) => watch.JoinAsync(token));
        if (Silo.Options.IsAlone)
        {
            // Its shards need no opening, so nothing would hold its first calls back.
            steps.Start<SiloRestore>(LoneRestore, (restore, token) => restore.StartAsync(token));
        }

        // From the next stage on, the silo gets buckets, and the others can declare it dead.
        steps.Start<ClusterContact>(Activations, contact => contact.Start());
        steps.Start<LastKnownTime>(Activations, time => time.Start());
    }

    private void ListServing(StepList steps)
    {
        var declared = Get<DeclaredRules>();
        steps.Start<SiloLife>(Status, life => life.Enter(SiloPhase.Active));
        steps.Start<CallProbe>(Active, probe => probe.Start());
        steps.Start<ClusterFormat>(Active, format => format.Follow(Silo.Loops));
        steps.Start<ClockWatch>(Active, clock => clock.Start());
        steps.Start<FaultWatch>(Active, watch => watch.Start());
        steps.Start<SiloHealth>(Active, health => health.CreateGauge());
        steps.Start<OwnedBuckets>(Active, owned => Get<ThrottleInstruments>().CountBuckets = () => owned.CountToHandOver);
        if (!Silo.Options.IsAlone)
        {
            steps.Start<SiloRestore>(Active, (restore, token) => restore.StartAsync(token));
        }

        steps.Start<ClusterRules>(Active, (rules, token) => Get<FaultyStart>().WaitAsync(rules.StartInTimeAsync(declared.Seed, token)));
        steps.Start<IdleBuckets>(Active, idle => idle.Start());
        steps.Start<LongTail>(Active, tail => tail.Start());
        steps.Start<RowSweep>(WithRules, sweep => sweep.Start());
        if (declared.Source is not null)
        {
            steps.Start<DeploymentWatch>(WithRules, (watch, token) => watch.StartAsync(token));
        }

        steps.Start<FirstRulesCheck>(WithRules, (check, token) => check.RunAsync(token));
        if (!Silo.Options.IsAlone)
        {
            steps.Start<RestoredShards>(WithRules, (shards, token) => shards.OpenAsync(token));
            steps.Start<Rebalancer>(WithRules, shards => shards.Start());
        }

        steps.Start<QueueClaimWatch>(WithRules, claim => claim.Start());
        steps.Start<WorkWaker>(WithRules, waker => waker.Start());
        steps.Start<ProcessorCheck>(WithRules, check => check.Start());
        steps.Start<RegionReporter>(WithRules, region => region.Start());
        steps.Start<UsageReporter>(WithRules, usage => usage.Report(Get<ThrottleInstruments>().Usage));
        steps.Start<BucketWriteBack>(WithRules, buckets => buckets.Start());
        steps.Start<StoreRisks>(WithRules, (risks, _) => risks.FollowRulesAsync());
        steps.Start<RecordSweep>(WithRules, sweep => sweep.Start());
        steps.Start<IServerSteps>(WithRules, server => server.ReportRules());
    }

    private void ListHandover(StepList steps)
    {
        steps.Stop<SiloLife>(Last, life => life.Enter(SiloPhase.HandingOver));
        if (Get<DeclaredRules>().Source is not null)
        {
            steps.Stop<DeploymentWatch>(WithRules, (watch, token) => watch.StopAsync(token));
        }

        if (!Silo.Options.IsAlone)
        {
            // Orleans starts no grain on a silo that is shutting down, so the shards leave before that.
            steps.Stop<Rebalancer>(WithRules, (shards, token) => shards.HandOverAsync(token));
        }

        steps.Stop<WorkWaker>(WithRules, (waker, _) => waker.StopAsync());
        steps.Stop<ProcessorCheck>(WithRules, check => check.Stop());
        steps.Stop<RegionReporter>(WithRules, (region, token) => region.StopAsync(token));
        steps.Stop<RecordSweep>(WithRules, (sweep, _) => sweep.StopAsync());

        // With AddThrottleClient, the host has waited for the returns already.
        steps.Stop<PendingReturns>(WithRules, (owed, token) => owed.Stopping.IsCompleted ? Task.CompletedTask : owed.StopAsync(token));

        // Buckets count their direct calls until they are handed over.
        steps.Stop<UsageReporter>(Active, (usage, token) => usage.EndAsync(token));

        steps.Stop<SiloLife>(Active, (life, _) => life.EnterAsync(SiloPhase.Draining));
        steps.Stop<ClockWatch>(Active, (clock, _) => clock.StopAsync());
        steps.Stop<EarlyGoodbye>(Active, (goodbye, token) => goodbye.AnnounceAsync(token));
        steps.Stop<SiloRestore>(Active, (restore, token) => restore.WaitAsync(token));
        steps.Stop<SiloStop>(Active, stop => stop.NoteEnds());
        steps.Stop<ClusterRules>(Active, (rules, _) => rules.StopAsync());
        steps.Stop<LongTail>(Active, tail => tail.Stop());
        steps.Stop<HandOver>(Status, (queues, token) => queues.BeginAsync(token));
        steps.Stop<EarlyGoodbye>(Status, (goodbye, token) => goodbye.WatchStatusAsync(token));
    }

    private void ListLeaving(StepList steps)
    {
        steps.Stop<SiloLife>(Activations, life => life.Enter(SiloPhase.Leaving));
        steps.Stop<ShardOpener>(Activations, opener => opener.Stop());
        steps.Stop<ClusterCircuit>(Activations, circuit => circuit.EndHosting(() => Silo.HasOtherSilos));
        steps.Stop<SiloStop>(Directory, (stop, token) => stop.StopAsync(token));

        // Buckets answer until they are handed over, however long that takes.
        steps.Stop<LossWatch>(AfterDirectory, (watch, _) => watch.StopAsync());
        steps.Stop<ClusterContact>(AfterDirectory, (contact, _) => contact.StopAsync());
        steps.Stop<QueueClaimWatch>(AfterDirectory, (claim, token) => claim.StopAsync(token));
        steps.Stop<StoreWatch>(Providers, (watch, _) => watch.StopAsync());
        steps.Stop<StoreRisks>(Providers, (risks, _) => risks.StopAsync());
        steps.Stop<MemberWatch>(Providers, (watch, _) => watch.StopAsync());
        steps.Stop<FailedStart>(First, start => start.NoteStop());
    }

    private T Get<T>()
        where T : notnull => services.GetRequiredService<T>();
}
