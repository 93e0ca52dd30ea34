using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.TestingHost;
using Throttle.Client;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Tests.Cluster.Guest;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Queues;

/// <summary>A processor is an ordinary service of its host, in a silo and in one process.</summary>
public sealed class ProcessorTests
{
    private const string Trace = "4bf92f3577b34da6a3ce929d0e0e4736";
    private static readonly Rule Mail = LimitBy.Queue("mail", 20, "1000/s", "user") with { Deliver = new() { Attempts = 1 } };
    private static readonly AsyncLocal<string> User = new();

    private readonly ConcurrentQueue<Seen> _seen = new();
    private readonly LoggedWarnings _log = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Processor_ThatIsScoped_GetsAScopeAndAnActivityForEachAttempt_AndItsFailureIsLogged(bool isCluster)
    {
        await using var cluster = isCluster ? await ThrottleCluster.StartAsync(new() { Silos = 1, Rules = [Mail], Services = AddTo }) : null;
        var services = new ServiceCollection().AddLogging().AddThrottle(Mail);
        AddTo(services);
        await using var local = services.BuildServiceProvider(new ServiceProviderOptions { ValidateScopes = true, ValidateOnBuild = true });
        var queues = (cluster?.Silos[0].ServiceProvider ?? local).GetRequiredService<IWorkQueues>();

        User.Value = "the caller";
        foreach (var id in new[] { "first", "second", "throws" })
        {
            await queues.EnqueueAsync("mail", "secret", new(id, default) { TraceParent = $"00-{Trace}-00f067aa0ba902b7-01" });
        }

        await Eventually.IsTrueAsync(
            () =>
            {
                cluster?.Time.Advance(TimeSpan.FromMilliseconds(1));
                return _log.Contains("Work throws of rule mail has failed for good");
            },
            "the last item is logged as a dead letter");
        Assert.Equal(3, _seen.Select(seen => seen.Unit).Distinct().Count());
        Assert.All(_seen, seen => Assert.Equal((true, Trace, true, null), (seen.Unit.IsDisposed, seen.Trace, seen.IsOnThePool, seen.User)));
        Assert.True(_log.Contains($"{nameof(Mailer)}.{nameof(Mailer.ProcessAsync)}"), "The log has no stack trace.");
        Assert.False(_log.Contains("secret"), string.Join('\n', _log.Lines));
    }

    [Fact]
    public async Task Processor_ThatIsScoped_WorksInTheTestKit()
    {
        var builder = new InProcessTestClusterBuilder(1) { Options = { ConfigureFileLogging = false } };
        builder.AddThrottle(Mail);
        builder.ConfigureSiloHost((_, host) =>
        {
            host.ConfigureContainer(new DefaultServiceProviderFactory(new() { ValidateScopes = true }));
            AddTo(host.Services);
        });
        await using var cluster = ClusterPorts.Build(builder);
        await cluster.DeployAsync();

        await cluster.Client.GetLeakyBucket("mail", "1").EnqueueAsync("first", "hello");

        await Eventually.IsTrueAsync(() => !_seen.IsEmpty, "the application's processor has the work");
    }

    [Fact]
    public async Task Processor_ThatBlocks_DelaysNoCallOfItsQueue()
    {
        using var release = new ManualResetEventSlim();
        var worker = new Worker { Answer = (_, token) => new(release.Wait(Patience.OfTest, token) ? WorkResult.Done : WorkResult.Failed("blocked")) };
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 1, Rules = [Mail], Processor = worker });
        await cluster.Queues.EnqueueAsync("mail", "1", new("a", default));
        await Eventually.IsTrueAsync(() => worker.Of("1").Count == 1, "the processor blocks");

        await cluster.Queues.EnqueueAsync("mail", "1", new("b", default));

        Assert.Equal((2, true), await cluster.Queues.InspectAsync("mail", "1") is var status ? (status.Length, status.IsDelivering) : default);
        release.Set();
    }

    [Fact]
    public async Task Rule_WithAUrlInAnOwnSilo_SaysWhatToRegister()
    {
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 1, Rules = [Mail with { Deliver = new() { Url = "http://127.0.0.1:1/" } }] });

        var thrown = await Assert.ThrowsAsync<WorkQueueException>(async () => await cluster.Client.GetLeakyBucket("mail", "1").EnqueueAsync("a", "hello"));

        ApprovedMessages.Expect("a URL in an own silo", thrown.Message);
        Assert.Equal(thrown.Message, (await Assert.ThrowsAsync<WorkQueueException>(async () => await cluster.Queues.EnqueueAsync("mail", "1", new("a", default)))).Message);
    }

    [Fact]
    public async Task Silo_ThatJoinsWithoutAProcessor_WarnsOnceOfEachRuleWithAUrl()
    {
        var hook = Mail with { Deliver = new() { Url = "http://127.0.0.1:1/" } };
        await using var cluster = new ApplicationCluster(hook, LimitBy.Queue("turns", 5, "1/s"));
        var first = await cluster.StartAsync(cluster.AddThrottle);
        Assert.Empty(Warnings());

        await cluster.StartAsync(silo =>
        {
            cluster.AddThrottle(silo);
            silo.Services.RemoveAll<IWorkProcessor>();
        });
        await ApplicationCluster.GrainsOf(first).GetRules().SetAsync(hook with { Id = "sms" });

        await Eventually.IsTrueAsync(() => Task.FromResult(Warnings().Length >= 2), "the new rule is checked");
        Assert.Collection(
            Warnings(),
            line => Assert.Contains("'mail' has a deliver URL", line, StringComparison.Ordinal),
            line => Assert.Contains("'sms' has a deliver URL", line, StringComparison.Ordinal));

        string[] Warnings() => [.. cluster.Warnings.Where(line => line.Contains("Queues on this silo", StringComparison.Ordinal))];
    }

    private void AddTo(IServiceCollection services)
    {
        services.AddSingleton<ILoggerProvider>(_log).AddSingleton(_seen).AddScoped<UnitOfWork>().AddScoped<IWorkProcessor, Mailer>();

        // On a busy machine, Orleans warns of a slow turn. That line has the grain's id, and so the key.
        services.Configure<SchedulingOptions>(scheduling =>
        {
            scheduling.TurnWarningLengthThreshold = Patience.OfTest;
            scheduling.DelayWarningThreshold = Patience.OfTest;
        });
    }

    private sealed record Seen(UnitOfWork Unit, string? Trace, bool IsOnThePool, string? User);

    private sealed class UnitOfWork : IAsyncDisposable
    {
        public bool IsDisposed { get; private set; }

        public ValueTask DisposeAsync()
        {
            IsDisposed = true;
            return default;
        }
    }

    private sealed class Mailer(UnitOfWork unit, ConcurrentQueue<Seen> seen) : IWorkProcessor
    {
        public bool CanProcess(Rule rule) => true;

        public async ValueTask<WorkResult> ProcessAsync(WorkDelivery delivery, CancellationToken cancellationToken)
        {
            seen.Enqueue(new(unit, Activity.Current?.TraceId.ToString(), TaskScheduler.Current == TaskScheduler.Default, User.Value));
            await Task.Yield();
            return delivery.Work.Id == "throws" ? throw new InvalidOperationException("no luck") : WorkResult.Done;
        }
    }
}
