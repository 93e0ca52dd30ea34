using System.Collections.Concurrent;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization.Invocation;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Grains.Queues;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Queues;

/// <summary>Stored work resumes without a caller, even if the first attempt to wake its queue achieves nothing.</summary>
[Trait("Category", "Exhaustive")]
public sealed class WorkWakingTests
{
    private static readonly Rule Mail = LimitBy.Queue("mail", 20, "1/s", "user");

    [Fact]
    public async Task Queue_ThatCannotBeRead_IsNotReportedAsAwake()
    {
        var (storage, worker) = (await CrashWithWorkAsync(), new Worker());
        storage.Break((operation, grain) => IsReadOfQueue(operation, grain) ? StorageFault.FailsBefore : StorageFault.None);
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 1, Rules = [Mail], Processor = worker, Storage = storage });

        Assert.False(await IndexOf(cluster).WakeAsync());

        storage.Break(null);
        await DeliveredAsync(cluster, worker);
    }

    [Fact]
    public async Task Queue_ThatCannotBeReadAfterItsActivationEnded_WakesItselfAgain()
    {
        var worker = new Worker();
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 1, Processor = worker, Services = WithoutWaker, Rules = [Mail] });
        await EnqueueAsync(cluster);
        var reads = 0;
        cluster.Storage.Break((operation, grain) =>
            IsReadOfQueue(operation, grain) && Interlocked.Increment(ref reads) == 1 ? StorageFault.FailsBefore : StorageFault.None);

        await cluster.Host.DeactivateAsync(cluster.Bucket("mail", "1"));

        await Eventually.IsTrueAsync(() => Volatile.Read(ref reads) > 1, "the queue is read again");
        await DeliveredAsync(cluster, worker);
    }

    [Fact]
    public async Task Waker_WhoseCallIsCancelledElsewhere_TriesAgain()
    {
        var (storage, worker, calls) = (await CrashWithWorkAsync(), new Worker(), 0);
        var filter = new CallFilter(call => IsWakeOfIndex(call) && Interlocked.Increment(ref calls) == 1
            ? throw new OperationCanceledException()
            : call.Invoke());
        await using var cluster = await ThrottleCluster.StartAsync(
            new() { Silos = 1, Rules = [Mail], Processor = worker, Storage = storage, Services = filter.AddTo });

        await DeliveredAsync(cluster, worker);
    }

    [Fact]
    public async Task Rule_TurnedOnBeforeTheSiloOfTheIndexHearsOfIt_ResumesItsQueue()
    {
        Rule[] rules = [.. Enumerable.Range(0, 40).Select(rule => Mail with { Id = $"mail-{rule}" })];
        var (storage, worker) = (await CrashWithRulesOffAsync(rules), new Worker());
        var (gates, version, answers) = (new ConcurrentDictionary<SiloAddress, RulesGate>(), long.MaxValue, 0);
        await using var cluster = await ThrottleCluster.StartAsync(new() { Processor = worker, Storage = storage, Services = Watch });
        var late = cluster.Silos.Max(silo => silo.SiloAddress)!;
        var resumed = await FindIndexedOnAsync(cluster, late, rules);
        Volatile.Write(ref version, cluster.Rules.Current.Version + 1);
        gates[late].Close();

        var editing = cluster.Rules.ReplaceAsync([.. cluster.Rules.Current.Rules.Select(rule => rule.Id == resumed.Id ? resumed : rule)]);
        var usedParts = rules.DistinctBy(rule => WorkIndex.KeyOf($"{rule.Id}/1")).Count();
        await Eventually.IsTrueAsync(() => Volatile.Read(ref answers) >= usedParts, "the first silo has made its round");
        gates[late].Open();
        await editing;

        await DeliveredAsync(cluster, worker);

        void Watch(IServiceCollection services) => services
            .AddSingleton<IOutgoingGrainCallFilter>(silo => gates[silo.GetRequiredService<ILocalSiloDetails>().SiloAddress] = new())
            .AddSingleton<IOutgoingGrainCallFilter>(silo => new CallFilter(async call =>
            {
                var isCounted = IsWakeOfIndex(call) && silo.GetRequiredService<IRules>().Current.Version >= Volatile.Read(ref version);
                await call.Invoke();
                Interlocked.Add(ref answers, isCounted ? 1 : 0);
            }));
    }

    private static async Task<Rule> FindIndexedOnAsync(ThrottleCluster cluster, SiloAddress silo, Rule[] rules)
    {
        foreach (var rule in rules)
        {
            var part = cluster.Client.GetGrain<IWorkIndexGrain>(WorkIndex.KeyOf($"{rule.Id}/1"));

            // The first silo has activated all partitions before the second one joined.
            await cluster.Host.DeactivateAsync(part);
            Assert.Equal(["1"], await part.ListAsync(rule.Id, null));
            if (silo.Equals(await cluster.Client.GetGrain<IManagementGrain>(0).GetActivationAddress(part)))
            {
                return rule;
            }
        }

        throw new InvalidOperationException($"{silo} has no partition that lists one of the queues.");
    }

    private static bool IsReadOfQueue(StorageOperation operation, GrainId grain) =>
        operation == StorageOperation.Read && $"{grain.Type}" == "throttle-leaky-bucket";

    private static IWorkIndexGrain IndexOf(ThrottleCluster cluster) => cluster.Client.GetGrain<IWorkIndexGrain>(WorkIndex.KeyOf("mail/1"));

    private static bool IsWakeOfIndex(IOutgoingGrainCallContext call) => call is { Grain: IWorkIndexGrain, MethodName: nameof(IWorkIndexGrain.WakeAsync) };

    /// <summary>Answers the silo's own rounds without a call to the index.</summary>
    private static void WithoutWaker(IServiceCollection services) => new CallFilter(call =>
    {
        if (!IsWakeOfIndex(call))
        {
            return call.Invoke();
        }

        call.Response = Response.FromResult(true);
        return Task.CompletedTask;
    }).AddTo(services);

    /// <summary>Returns the storage of a crashed cluster that has delivered nothing.</summary>
    private static async Task<TestStorage> CrashWithWorkAsync()
    {
        var refusing = new Worker { Answer = (_, _) => new(WorkResult.Retry("not here")) };
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 1, Rules = [Mail], Processor = refusing });
        await EnqueueAsync(cluster);
        return cluster.Storage.Copy();
    }

    private static async Task<TestStorage> CrashWithRulesOffAsync(Rule[] rules)
    {
        var refusing = new Worker { Answer = (_, _) => new(WorkResult.Retry("not here")) };
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 1, Rules = rules, Processor = refusing });
        await Task.WhenAll(rules.Select(rule => EnqueueAsync(cluster, rule.Id)));
        await cluster.Rules.ReplaceAsync([.. rules.Select(rule => rule with { Mode = RuleMode.Off })]);
        return cluster.Storage.Copy();
    }

    private static async Task EnqueueAsync(ThrottleCluster cluster, string rule = "mail")
    {
        foreach (var id in new[] { "a", "b" })
        {
            Assert.True((await cluster.Queues.EnqueueAsync(rule, "1", new(id, Encoding.UTF8.GetBytes(id), "text/plain"))).IsAccepted);
        }
    }

    private static async Task DeliveredAsync(ThrottleCluster cluster, Worker worker)
    {
        await cluster.DeliverAsync(worker, "1", id: "b");
        Assert.Equal(["a", "b"], worker.Of("1").Distinct());
    }
}
