using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Throttle.AspNetCore.Configuration;
using Throttle.AspNetCore.Outgoing;
using Throttle.AspNetCore.Requests;
using Throttle.Client;
using Throttle.Client.Rules;
using Throttle.Core;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Grains;
using Throttle.Remote;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Applications;

/// <summary>Registrations in any order. This file imports both namespaces of each method, so it compiles only while no call is ambiguous.</summary>
public sealed class RegistrationTests
{
    private readonly SkippingClock _clock = new();

    [Theory]
    [InlineData("configuration remote", nameof(RemoteThrottle), "AddThrottleRemote replaces AddThrottle")]
    [InlineData("code remote", nameof(RemoteThrottle), "AddThrottleRemote replaces AddThrottle")]
    [InlineData("remote configuration", nameof(RemoteThrottle), "AddThrottle does not provide")]
    [InlineData("configuration client", nameof(ClusterThrottle), "AddThrottleClient replaces AddThrottle")]
    [InlineData("code client", nameof(ClusterThrottle), "AddThrottleClient replaces AddThrottle")]
    [InlineData("client code", nameof(ClusterThrottle), "AddThrottle does not provide")]
    [InlineData("remote client", nameof(RemoteThrottle), "AddThrottleClient does not provide")]
    [InlineData("client remote", nameof(ClusterThrottle), "AddThrottleRemote does not provide")]
    [InlineData("remote remote", nameof(RemoteThrottle), "AddThrottleRemote does not provide")]
    [InlineData("fake remote", nameof(FakeThrottle), "AddThrottleRemote does not provide")]
    [InlineData("remote fake", nameof(FakeThrottle), "AddThrottleRemote does not provide")]
    [InlineData("code fake", nameof(FakeThrottle), "AddThrottle does not provide")]
    [InlineData("fake code", nameof(FakeThrottle), "AddThrottle does not provide")]
    [InlineData("client file", nameof(ClusterThrottle), "AddThrottleRuleFile does not provide")]
    [InlineData("remote file", nameof(RemoteThrottle), "AddThrottleRuleFile does not provide")]
    [InlineData("file client", nameof(ClusterThrottle), "AddThrottleClient replaces AddThrottle")]
    [InlineData("code file", nameof(LocalThrottle), "AddThrottleRuleFile does not provide")]
    [InlineData("file code", nameof(LocalThrottle), "AddThrottle does not provide")]
    [InlineData("code code", nameof(LocalThrottle), null)]
    [InlineData("code configuration", nameof(LocalThrottle), null)]
    [InlineData("configuration configuration", nameof(LocalThrottle), null)]
    [InlineData("client silo-file", nameof(ClusterThrottle), "AddThrottleSiloRuleFile limits nothing; call AddThrottleGrains")]
    [InlineData("client silo-section", nameof(ClusterThrottle), "AddThrottleSiloRules limits nothing; call AddThrottleGrains")]
    [InlineData("client silo-section silo-file", nameof(ClusterThrottle), "AddThrottleSiloRules limits nothing, because a later call")]
    [Trait("Category", "Exhaustive")]
    public async Task Engines_InAnyOrder_NeverStayLocalSilently(string order, string expected, string? warning)
    {
        var (builder, log) = (Host.CreateEmptyApplicationBuilder(null), new LoggedWarnings());
        builder.Logging.AddProvider(log);
        Array.ForEach(order.Split(' '), name => Add(builder.Services, name));
        _clock.AddTo(builder.Services);
        using var host = builder.Build();

        await _clock.SkipUntilAsync(host.StartAsync());
        await host.StopAsync();

        Assert.Equal(expected, host.Services.GetRequiredService<IThrottle>().GetType().Name);
        Assert.Equal(order.Contains("client", StringComparison.Ordinal), host.Services.GetService<IRules>() is ClusterRules);
        Assert.Equal(warning is not null, log.Contains(warning ?? "AddThrottle"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task DeadPattern_InAProcessOrItsOwnSilo_IsLoggedOnceAtTheStartAndAfterAnEdit(bool isSilo)
    {
        var rule = LimitBy.Block("a") with { Match = [new("path", "/a/:id")] };
        using var log = new LoggedWarnings();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(log);
        if (isSilo)
        {
            builder.UseOrleans(silo => silo.UseLocalhostClustering(FreePorts.Take(), 0).AddMemoryGrainStorage("throttle")
                .AddThrottleGrains(options => options.FirstRules = new([rule])));
        }
        else
        {
            builder.Services.AddThrottle(rule).AddThrottleMiddleware();
        }

        using var host = builder.Build();
        await host.StartAsync();
        var isLoggedAtStart = log.Contains("write '/a/{id}'");
        await host.Services.GetRequiredService<IRules>().ReplaceAsync([rule, LimitBy.SlidingWindow("b", 1, "1s")]);
        await Eventually.IsTrueAsync(() => log.Contains("use sliding-log"), "the edit is checked");
        await host.StopAsync();

        Assert.True(isLoggedAtStart);
        Assert.Single(log.Lines, line => line.Contains("write '/a/{id}'", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Methods_WithBothNamespaces_KeepTheirBuilders()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore();
        builder.Services.AddRouting().AddThrottle(LimitBy.Block("no")).AddThrottleMiddleware().AddHttpClient("api").AddThrottle();
        new ServiceCollection().AddThrottleMiddleware().AddOrleans(silo => silo.AddThrottleGrains());
        await using var app = builder.Build();

        app.UseThrottle().UseThrottle();
        app.MapGroup("/a").RequireThrottle("no").MapGet("/b", () => "").DisableThrottle().Produces<string>();

        var endpoint = Assert.Single(((IEndpointRouteBuilder)app).DataSources.SelectMany(source => source.Endpoints));
        Assert.Equal("no", endpoint.Metadata.GetMetadata<ThrottleAttribute>()?.Rule);
        Assert.NotNull(endpoint.Metadata.GetMetadata<DisableThrottleAttribute>());
    }

    [Fact]
    public void Misuse_OfARegistration_IsNamed()
    {
        using var services = new ServiceCollection().AddThrottleClient(options => (options.StartsWithoutCluster, options.OnError) = (true, (OnError)9)).BuildServiceProvider();

        var thrown = Assert.Throws<OptionsValidationException>(() => services.GetRequiredService<IOptions<ThrottleClientOptions>>().Value);

        Assert.Equal(["OnError", "StartsWithoutCluster"], thrown.Failures.Select(fault => fault.Split(' ')[0]));
        Assert.Throws<ArgumentException>("rules", () => new ServiceCollection().AddThrottle());
    }

    [Fact]
    public async Task Client_ThatFailsClosed_RefusesUntilItKnowsTheRules()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        Add(builder.Services, "client").AddThrottleClient(options => options.OnError = OnError.Deny);
        _clock.AddTo(builder.Services);
        using var host = builder.Build();

        var asking = host.Services.GetRequiredService<IThrottle>().AcquireAsync([("user", "1")]);
        var decision = await _clock.SkipUntilAsync(asking.AsTask());

        Assert.Equal((false, StartingThrottle.NotConnected), (decision.IsAllowed, decision.Error));
    }

    [Fact]
    public async Task Start_WhileTheRulesCannotBeFetched_EndsWithTheCause()
    {
        var cause = new IOException("The storage is down.");
        using var rules = Create(TimeSpan.FromTicks(1));

        var thrown = await Assert.ThrowsAsync<TimeoutException>(() => rules.StartInTimeAsync(seed: null, CancellationToken.None));

        Assert.Same(cause, thrown.InnerException);
        Assert.Throws<ArgumentOutOfRangeException>(() => Create(TimeSpan.Zero));

        ClusterRules Create(TimeSpan patience) =>
            new(Fake.Of<IGrainFactory>(_ => throw cause), new() { StartTimeout = patience }, TimeProvider.System, NullLogger<ClusterRules>.Instance);
    }

    private static IConfigurationSection Section() =>
        new ConfigurationBuilder().AddInMemoryCollection([new("T:Rules:0:id", "no"), new("T:Rules:0:limit:algorithm", "block")]).Build().GetSection("T");

    internal static IServiceCollection Add(IServiceCollection services, string engine) => engine switch
    {
        "configuration" => services.AddThrottle(Section()),
        "silo-section" => services.AddThrottleSiloRules(Section()),
        "file" => services.AddThrottleRuleFile(Path.Combine(Repository.Root, "samples", "per-ip.yaml")),
        "silo-file" => services.AddThrottleSiloRuleFile(Path.Combine(Repository.Root, "samples", "per-ip.yaml")),
        "code" => services.AddThrottle(LimitBy.Block("no")),
        "remote" => services.AddThrottleRemote($"http://127.0.0.1:{FreePorts.Take()}"),
        "client" => services.AddOrleansClient(client => client.UseLocalhostClustering(FreePorts.Take()))
            .AddThrottleClient(options => options.StartsWithoutCluster = true),
        _ => services.AddSingleton<IThrottle>(_ => new FakeThrottle(_ => Decision.Allowed())),
    };
}
