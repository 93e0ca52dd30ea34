using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Throttle.Core;
using Throttle.Core.Failures;
using Throttle.Core.Rules;
using Throttle.Remote;
using Throttle.Tests.Server.ForwardAuth;
using Throttle.Tests.Server.Grpc;
using Throttle.Tests.Server.Http;

namespace Throttle.Tests.Server.Remote;

/// <summary>How a remote throttle finds a server and keeps it: several addresses, lost and frozen servers, and a proxy.</summary>
public sealed class RemoteFailoverTests : IAsyncLifetime
{
    private const string Rules = """
        version: 1
        rules:
          - { id: three, key: [user], limit: { algorithm: token-bucket, capacity: 3, refill: 1/h } }
          - { id: jobs, key: [job], limit: { algorithm: concurrency, limit: 1, lease: 10m } }
        """;

    private static readonly ThrottleRequest User = new([("user", "1")]);
    private static readonly ThrottleRequest Job = new([("job", "1")], MaxWait: TimeSpan.FromHours(1));
    private TestNode _node = null!;

    private Uri Server => RemoteHarness.AddressOf(_node.Node);

    public async Task InitializeAsync() => _node = await TestNode.StartAsync(Rules, server =>
    {
        GrpcCaller.Listen(server);
        server.Options.AdminToken = "se;cret";
    });

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Theory]
    [InlineData("http://127.0.0.1:DEAD, http://127.0.0.1:LIVE")]
    [InlineData("http://localhost:LIVE;http://localhost:DEAD;")]
    [InlineData("dns:///localhost:LIVE")]
    [InlineData("http://127.0.0.1:LIVE/?a=b")]
    [InlineData(" endpoint = http://127.0.0.1:DEAD,http://127.0.0.1:LIVE ;")]
    public async Task Addresses_OfWhichOneAnswers_LoseNoDecision(string text)
    {
        using var throttle = RemoteThrottle.Create(text.Replace("DEAD", $"{FreePorts.Take()}", StringComparison.Ordinal).Replace("LIVE", $"{Server.Port}", StringComparison.Ordinal));

        var decisions = await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => throttle.AcquireAsync(User).AsTask()));

        Assert.Equal([true, true, true, false, false], decisions.Select(decision => decision.IsAllowed));
    }

    [Theory]
    [InlineData("")]
    [InlineData(",")]
    [InlineData("http://127.0.0.1:1,127.0.0.1:2")]
    [InlineData("Token=secret")]
    [InlineData("http://127.0.0.1:1;Token=secret")]
    [InlineData("Endpoint=http://127.0.0.1:1,Token=secret")]
    [InlineData("Endpoint=http://127.0.0.1:1;Tokn=secret")]
    [InlineData("Endpoint=http://127.0.0.1:1;Token='secret")]
    public void ConnectionString_WithAFault_IsRefusedWithoutItsToken(string text) =>
        Assert.DoesNotContain("secret", Assert.Throws<ArgumentException>(() => RemoteThrottle.Create(text)).Message, StringComparison.Ordinal);

    [Fact]
    public async Task Host_WithANamedConnectionString_StartsOnlyIfItIsRight()
    {
        using IHost right = HostWith($"Endpoint={Server};Token='se;cret'"), httpPort = HostWith($"{_node.Address}"), missing = HostWith(null);

        await right.StartAsync();

        Assert.Equal(3, (await right.Services.GetRequiredService<IThrottle>().InspectAsync("three", "1"))?.Limiter.Remaining);
        Assert.Contains("gRPC port", (await Assert.ThrowsAsync<InvalidOperationException>(() => httpPort.StartAsync())).Message, StringComparison.Ordinal);
        Assert.Contains("ConnectionStrings:limits", (await Assert.ThrowsAsync<InvalidOperationException>(() => missing.StartAsync())).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Server_ThatCrashes_IsReplacedAndOnlyRequestsWithAnIdAreSentAgain()
    {
        await using var link = new FaultyLink(Server);
        using var throttle = RemoteThrottle.Create($"{link.Address},{Server}");
        var held = await throttle.AcquireAsync(Job);
        link.Freeze();
        var (plain, withId, ending) = (throttle.AcquireAsync(User), throttle.AcquireAsync(User with { Id = new("a") }), throttle.ReturnAsync(held));

        await link.CutAsync();

        Assert.NotNull((await plain).Error);
        Assert.Equal(2, (await withId).Remaining);
        Assert.True(await ending);
        Assert.Equal(1, (await throttle.AcquireAsync(User)).Remaining);
    }

    [Fact]
    [Trait("Category", "Exhaustive")]
    public async Task Server_ThatFreezes_IsLeftUntilNoneRemains()
    {
        await using FaultyLink first = new(Server), second = new(Server);
        var clock = new SkippingClock();
        using var throttle = RemoteThrottle.Create($"{first.Address},{second.Address}", RemoteHarness.OptionsOn(clock));
        await AnswersAsync();

        first.Freeze();
        await clock.SkipUntilAsync(AnswersAsync());
        second.Freeze();
        var noticing = Eventually.IsTrueAsync(
            async () => throttle.AcquireAsync(Job with { MaxWait = default }) is var asking && (asking.IsCompleted, await asking) is (true, { Error.Reason: FailureReason.NoAnswer }),
            "on-error answers without any wait");
        await clock.SkipUntilAsync(noticing);
        first.Thaw();
        await clock.SkipUntilAsync(AnswersAsync());

        Task AnswersAsync() => Eventually.IsTrueAsync(async () => await throttle.CheckHealthAsync() is null, "a server answers");
    }

    [Fact]
    public async Task Request_CancelledBeforeAServerAnswers_TakesNothing()
    {
        await using var link = new FaultyLink(Server);
        using var throttle = RemoteThrottle.Create(link.Address);
        using var cancelling = new CancellationTokenSource();
        link.Freeze();
        var asking = throttle.AcquireAsync(User, cancelling.Token).AsTask();

        await cancelling.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => asking);
        link.Thaw();
        Assert.Equal(2, (await throttle.AcquireAsync(User)).Remaining);
    }

    [Fact]
    public async Task Outage_AfterPermitsWereTaken_IsInTheResults()
    {
        await using var link = new FaultyLink(Server);
        using var throttle = RemoteThrottle.Create(link.Address);
        var (held, hold) = (await throttle.AcquireAsync(Job), await throttle.HoldAsync(User));

        await link.CutAsync();

        Assert.False(await throttle.ReturnAsync(held));
        Assert.False(await throttle.ReturnAsync(hold.Decision));
        Assert.False(await throttle.EndLeaseAsync(held.Lease!));
        Assert.Null(await throttle.RenewLeaseAsync(held));
        Assert.NotNull((await throttle.ReturnAsync(User)).Error);
        Assert.True(await hold.SettleAsync(2) is [{ Rule.Id: "three", Key: "1", Settlement: null, Error: not null }]);
        Assert.Equal(PermitOutcome.Started, (await throttle.Spacing.StartAsync(held)).Outcome);
        Assert.False(await throttle.Spacing.ReportStartedAsync(held, TimeSpan.Zero));
        await Assert.ThrowsAsync<FormatException>(async () => await throttle.EndLeaseAsync("no lease"));
    }

    [Theory]
    [InlineData(499, false)]
    [InlineData(500, true)]
    [InlineData(60_000, true)]
    [InlineData(60_001, false)]
    public void KeepAliveInterval_AtItsBounds_IsChecked(int milliseconds, bool isValid) => Assert.Equal(
        isValid, Record.Exception(() => new RemoteThrottle(Server, new() { KeepAliveInterval = TimeSpan.FromMilliseconds(milliseconds) }).Dispose()) is null);

    /// <summary>The server sends changed rules only when a message arrives on the stream, so their arrival proves the ping.</summary>
    [Fact]
    public async Task Stream_OfAWaitingCaller_IsPinged()
    {
        await using var link = new FaultyLink(Server);
        using var throttle = RemoteThrottle.Create(link.Address, new() { KeepAliveInterval = TimeSpan.FromMilliseconds(500) });
        var held = await throttle.AcquireAsync(Job);
        var waiting = throttle.AcquireAsync(Job);
        await throttle.CheckHealthAsync();

        await _node.Node.Rules.ReplaceAsync([.. _node.Node.Rules.Current.Rules, LimitBy.Credits("added-later", 1, 1, "card") with { OnError = OnError.Deny }]);

        await Eventually.IsTrueAsync(() => link.HasCarried("added-later"), "the server has answered a ping");
        await throttle.ReturnAsync(held);
        Assert.NotNull((await waiting).Lease);
    }

    /// <summary>nginx ends a request after 1 MiB, and a connection after 1,000 requests.</summary>
    [NginxFact]
    public async Task Nginx_WithItsDefaults_LosesNoDecision()
    {
        await using var nginx = await Nginx.StartAsync($"server {{ listen 80 http2; location / {{ grpc_pass grpc://{Server.Authority}; }} }}");
        using var throttle = RemoteThrottle.Create($"{nginx.Client.BaseAddress}");
        var held = await throttle.AcquireAsync(Job);
        var waiting = throttle.AcquireAsync(Job);
        var allowed = 0;

        await Parallel.ForAsync(0, 1_100, new ParallelOptions { MaxDegreeOfParallelism = 20 }, async (_, _) =>
        {
            var decision = await throttle.AcquireAsync([("user", "1"), ("padding", new string('x', 4_000))]);
            Assert.Null(decision.Error);
            Interlocked.Add(ref allowed, decision.IsAllowed ? 1 : 0);
            Assert.NotNull(await throttle.RenewLeaseAsync(held));
        });

        Assert.Equal(3, allowed);
        Assert.True(await throttle.ReturnAsync(held));
        Assert.NotNull((await waiting).Lease);
    }

    private static IHost HostWith(string? connectionString)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddThrottleRemote("limits");
        builder.Configuration["ConnectionStrings:limits"] = connectionString;
        return builder.Build();
    }
}
