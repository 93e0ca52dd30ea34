using System.Text;
using System.Text.Json;
using System.Threading.Channels;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Throttle.Core;
using Throttle.Core.Local;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Core.Usage;
using Throttle.Server;
using Throttle.Server.Grpc;
using Throttle.Server.Hosting;
using Throttle.Server.Local;
using Throttle.Server.Redis;
using Throttle.Tests.Server.Http;

namespace Throttle.Tests.Server.Applications;

/// <summary>Every registration of an engine gives the same logs, health and services, also under a decorator.</summary>
public sealed class EngineWiringTests : IAsyncLifetime
{
    private const int MaxBuckets = 8;
    private const string NoRoom = "no room for a new bucket, id or lease of daily";

    private const string Rules = """
        [
          { "id": "daily", "key": ["user"], "limit": { "algorithm": "token-bucket", "capacity": 5, "refill": "5/d" } },
          { "id": "mail", "key": ["to"], "limit": { "algorithm": "queue", "capacity": 100, "drain": "100/s" } }
        ]
        """;

    private const string OtherRules = """[{ "id": "other", "key": ["other"], "limit": { "algorithm": "block" } }]""";

    private readonly TempFolder _folder = new();
    private readonly LoggedWarnings _log = new();
    private readonly Processor _processor = new();
    private readonly HttpClient _client = new() { Timeout = Patience.OfTest };
    private VirtualTimeProvider _clock = new(TestNode.Start);
    private IServiceProvider _services = null!;
    private IAsyncDisposable? _host;

    private IThrottle Throttle => _services.GetRequiredService<IThrottle>();

    public static TheoryData<string, string> Cases()
    {
        var cases = new TheoryData<string, string>();
        foreach (var registration in new[] { "code", "configuration", "file", "server" })
        {
            foreach (var decorator in new[] { "none", "delegating", "forwarding", "appended" })
            {
                cases.Add(registration, decorator);
            }
        }

        return cases;
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _client.Dispose();
        if (_host is not null)
        {
            await _host.DisposeAsync();
        }

        _folder.Dispose();
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Engine_OfAnyRegistration_HasItsReportsLogsQueuesAndHealth(string registration, string decorator)
    {
        await StartAsync(registration, services => Decorate(services, decorator));
        Assert.Empty(_log.Lines);

        await CheckReportsAsync();
        await Throttle.AcquireAsync([("unheard-of", "1")]);
        Assert.Equal(1, CountLogged("unheard-of"));
        await CheckQueuesAsync();
        await CheckFullTableAsync();
        if (registration == "server")
        {
            Assert.Contains("throttle_buckets_refused_total", await _client.GetStringAsync("metrics"), StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("none", "none")]
    [InlineData("none", "delegating")]
    [InlineData("file", "none")]
    public async Task OwnEngine_AsTheThrottle_IsReportedAndOutlivesTheHost(string registration, string decorator)
    {
        await using var own = new LocalThrottle(
            [LimitBy.TokenBucket("daily", 5, "5/d", "user")], new() { MonitoredKeys = 10, TimeProvider = _clock });
        await StartAsync(registration, services => services.AddSingleton(Wrap(own, decorator)));

        await CheckReportsAsync();
        await _host!.DisposeAsync();
        _host = null;

        Assert.Equal(3, (await own.AcquireAsync([("user", "ada")])).Remaining);
    }

    [Fact]
    public async Task Fake_InPlaceOfTheEngine_HasNoReports()
    {
        var fake = ServiceDescriptor.Singleton<IThrottle>(_ => new FakeThrottle(_ => Decision.Allowed()));
        await StartAsync("file", services => services.Replace(fake));

        Assert.Null(_services.GetService<IUsage>());
        Assert.Null(_services.GetService<IBucketList>());
        Assert.Equal(HealthStatus.Healthy, await HealthAsync());
    }

    [Fact]
    public async Task FullTable_UnderTwoRules_IsLoggedForEach()
    {
        await StartAsync("file", _ => { });
        var rules = _services.GetRequiredService<IRules>();
        await rules.ReplaceAsync([.. rules.Current.Rules, LimitBy.TokenBucket("teams", 5, "5/d", "team")]);

        await FloodAsync();
        for (var team = 0; team < 2 * MaxBuckets; team++)
        {
            await Throttle.AcquireAsync([("team", $"{team}")]);
        }

        Assert.Equal((1, 1), (CountLogged(NoRoom), CountLogged("lease of teams")));
    }

    [Fact]
    public async Task OwnOnNoRoom_WithAFullTable_IsCalledEachTime()
    {
        var calls = 0;
        var options = new LocalThrottleOptions { MaxBuckets = MaxBuckets, OnNoRoom = _ => calls++ };
        await StartAsync("none", services => services.AddThrottleRuleFile(WriteRuleFile(), options));

        var failures = await FloodAsync();

        // The engine may look for room twice for one request.
        Assert.InRange(calls, failures, 2 * failures);
    }

    [Theory]
    [InlineData("delegating")]
    [InlineData("forwarding")]
    public async Task RemoteEngine_UnderADecorator_RefusesTheHttpPortAndKeepsPermitsReturnable(string decorator)
    {
        await using var node = await TestNode.StartAsync();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        Decorate(builder.Services.AddThrottleRemote(node.Address.ToString()), decorator);
        using var host = builder.Build();

        await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync());

        Assert.NotNull(IRemoteThrottle.Returnable(host.Services.GetRequiredService<IThrottle>(), new([])).Id);
    }

    private static void Decorate(IServiceCollection services, string decorator)
    {
        if (decorator == "appended")
        {
            services.AddSingleton<IThrottle>(provider => new Decorator(provider.GetRequiredService<LocalThrottle>()));
        }
        else if (decorator != "none")
        {
            var create = services.Single(service => service.ServiceType == typeof(IThrottle)).ImplementationFactory!;
            services.AddKeyedSingleton("inner", (provider, _) => (IThrottle)create(provider));
            services.RemoveAll<IThrottle>();
            services.AddSingleton(provider => Wrap(provider.GetRequiredKeyedService<IThrottle>("inner"), decorator));
        }
    }

    private static IThrottle Wrap(IThrottle inner, string decorator) => decorator switch
    {
        "delegating" => new Decorator(inner),
        "forwarding" => ForwardingThrottle.Around(inner),
        _ => inner,
    };

    private static IConfiguration SectionOf(string rules)
    {
        var json = $$"""{ "MaxBuckets": {{MaxBuckets}}, "Unmatched": "Warn", "Rules": {{rules}} }""";
        return new ConfigurationBuilder().AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes(json))).Build();
    }

    private async Task CheckReportsAsync()
    {
        await Throttle.AcquireAsync([("user", "ada")]);
        Assert.Contains("ada", await _client.GetStringAsync("v1/buckets/daily"), StringComparison.Ordinal);
        Assert.Contains("daily", await _client.GetStringAsync("v1/usage"), StringComparison.Ordinal);
        foreach (var path in new[] { "v1/top", "v1/series", "v1/cluster" })
        {
            Assert.NotEmpty(await _client.GetStringAsync(path));
        }
    }

    private async Task CheckQueuesAsync()
    {
        var queues = _services.GetRequiredService<IWorkQueues>();
        for (var i = 0; i < 20; i++)
        {
            await queues.EnqueueAsync("mail", "ada", new($"{i}", default));
        }

        for (var i = 0; i < 8; i++)
        {
            var delivery = await _processor.NextAsync();
            _clock.Advance(TimeSpan.FromSeconds(1));
            delivery.SetResult(i == 0 ? WorkResult.Failed("bounced") : WorkResult.Done);
        }

        await _processor.NextAsync();
        Assert.Equal(1, CountLogged("bounced"));
        Assert.Equal(1, CountLogged("A queue of rule mail falls behind"));
    }

    private async Task CheckFullTableAsync()
    {
        Assert.Equal(HealthStatus.Healthy, await HealthAsync());
        await FloodAsync();
        _clock.Advance(TimeSpan.FromSeconds(59));
        await FloodAsync();
        Assert.Equal(1, CountLogged(NoRoom));

        _clock.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(HealthStatus.Degraded, await HealthAsync());
        var ready = JsonElement.Parse(await _client.GetStringAsync("health/ready"));
        Assert.Contains("no room", ready.GetProperty("warning").GetString(), StringComparison.Ordinal);
        await FloodAsync();
        Assert.Equal(2, CountLogged(NoRoom));

        _clock.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(HealthStatus.Healthy, await HealthAsync());
    }

    /// <summary>Asks for more keys than fit, and returns the number of those without room.</summary>
    private async Task<int> FloodAsync()
    {
        var failures = 0;
        for (var i = 0; i < 2 * MaxBuckets; i++)
        {
            var decision = await Throttle.AcquireAsync([("user", $"{i}")]);
            failures += decision.Error is null ? 0 : 1;
        }

        Assert.NotEqual(0, failures);
        return failures;
    }

    private int CountLogged(string text) => _log.Lines.Count(line => line.Contains(text, StringComparison.Ordinal));

    private async Task<HealthStatus> HealthAsync() =>
        (await _services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status;

    private string WriteRuleFile() => _folder.Write("rules.yaml", $$"""{ "version": 1, "rules": {{Rules}} }""");

    private Task StartAsync(string registration, Action<IServiceCollection> configure)
    {
        configure += services => services.AddSingleton<ILoggerProvider>(_log).AddSingleton<IWorkProcessor>(_processor);
        return registration == "server" ? StartServerAsync(configure) : StartApplicationAsync(registration, configure);
    }

    private async Task StartApplicationAsync(string registration, Action<IServiceCollection> configure)
    {
        var app = new ConsoleApplication
        {
            AddEngine = builder => Register(builder.Services, registration),
            AddServices = configure,
            Map = web => web.MapThrottleConsole("/throttle").AllowAnonymous(),
        };
        _host = app;
        await app.StartAsync(user: null);
        _services = app.Services;
        _client.BaseAddress = new($"{app.Address}/throttle/");
    }

    private void Register(IServiceCollection services, string registration)
    {
        services.AddSingleton<TimeProvider>(_clock);
        services.AddHealthChecks().AddThrottle(failureStatus: HealthStatus.Unhealthy);
        switch (registration)
        {
            case "code":
                services.AddThrottle(LimitBy.TokenBucket("daily", 5, "5/d", "user"), LimitBy.Queue("mail", 100, "100/s", "to"));

                // The first call has registered the engine, but only a section can give it options.
                services.AddThrottle(SectionOf(OtherRules));
                break;
            case "configuration":
                services.AddThrottle(SectionOf(Rules));
                break;
            case "file":
                services.AddThrottleRuleFile(
                    WriteRuleFile(), new() { MaxBuckets = MaxBuckets, Unmatched = UnmatchedRequests.Warn });
                break;
        }
    }

    private async Task StartServerAsync(Action<IServiceCollection> configure)
    {
        var builder = new ServerBuilder(new ConfiguredEngine(configure));
        builder.Options.Urls = ["http://127.0.0.1:0"];
        builder.Options.Rules = WriteRuleFile();
        builder.Options.VirtualClock = TestNode.Start;
        builder.Options.MaxBuckets = MaxBuckets;
        builder.Options.Unmatched = UnmatchedRequests.Warn;
        builder.Get<RedisOptions>().Port = "0";
        builder.Get<GrpcOptions>().Port = "0";
        var server = await builder.StartAsync();
        _host = server;
        _services = server.Services;
        _clock = (VirtualTimeProvider)_services.GetRequiredService<LocalThrottle>().Time;
        _client.BaseAddress = new(server.Addresses[0]);
    }

    private sealed class Decorator(IThrottle inner) : DelegatingThrottle
    {
        protected override IThrottle Inner => inner;
    }

    private sealed class ConfiguredEngine(Action<IServiceCollection> configure) : IEngine
    {
        private readonly LocalEngine _local = new();

        public bool WatchesRules => false;

        public async Task AddToAsync(WebApplicationBuilder builder, EngineContext context, CancellationToken cancellationToken)
        {
            await _local.AddToAsync(builder, context, cancellationToken);
            configure(builder.Services);
        }

        public IRules RulesOf(IServiceProvider services) => _local.RulesOf(services);
    }

    /// <summary>Holds each delivery until the test gives its result.</summary>
    private sealed class Processor : IWorkProcessor
    {
        private readonly Channel<TaskCompletionSource<WorkResult>> _started =
            Channel.CreateUnbounded<TaskCompletionSource<WorkResult>>();

        public bool CanProcess(Rule rule) => true;

        public ValueTask<WorkResult> ProcessAsync(WorkDelivery delivery, CancellationToken cancellationToken)
        {
            var result = new TaskCompletionSource<WorkResult>(TaskCreationOptions.RunContinuationsAsynchronously);
            _started.Writer.TryWrite(result);
            return new(result.Task.WaitAsync(cancellationToken));
        }

        public Task<TaskCompletionSource<WorkResult>> NextAsync() =>
            _started.Reader.ReadAsync().AsTask().WaitAsync(Patience.OfTest);
    }
}
