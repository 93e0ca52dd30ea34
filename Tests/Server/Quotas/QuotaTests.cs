using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Throttle.Core.Budgets;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Server.Envoy;
using Throttle.Server.Http;
using Throttle.Server.Quotas;
using Throttle.Server.Quotas.Protocol;
using Throttle.Tests.Server.Grpc;
using Throttle.Tests.Server.Http;
using Xunit.Abstractions;

namespace Throttle.Tests.Server.Quotas;

/// <summary>Quotas over gRPC, for models of Envoy. A throttle beside the server tells what the rules allow when they are asked for each request.</summary>
public sealed class QuotaTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const string Daily = "fixed-window, limit: 1000, window: 1d";
    private const int StepsPerSecond = 4;

    private EnvoyModel[] _proxies = [];
    private TestNode? _node;
    private LocalThrottle? _exact;
    private int _allowed;

    private EnvoyModel Envoy => _proxies[0];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        Array.ForEach(_proxies, proxy => proxy.Dispose());
        _exact?.Dispose();
        await (_node?.DisposeAsync() ?? default);
    }

    [Theory]
    [InlineData("token-bucket, capacity: 40, refill: 10/s", "", 85)]
    [InlineData("token-bucket, capacity: 5000, refill: 1000/s", "", 100)]
    [InlineData("leaky-bucket, capacity: 40, leak: 10/s", "", 85)]
    [InlineData("fair-share, rate: 10/s, burst: 40, by: domain", "", 80)]
    [InlineData("fixed-window, limit: 100, window: 1s", "", 85)]
    [InlineData("sliding-window, limit: 100, window: 10s", "", 85)]
    [InlineData("sliding-log, limit: 3, window: 1h", "", 100)]
    [InlineData("credits, max: 5000, initial: 777", "", 100)]
    [InlineData(Daily, "", 100)]
    [InlineData(Daily, "cost: 7,", 100)]
    [Trait("Category", "Exhaustive")]
    public async Task HeavyUser_GetsWhatTheRuleAllows(string limit, string fields, int leastPercent)
    {
        await StartAsync(RuleOf(limit, fields));
        await RunAsync(40, step => Offer("heavy", step == 0 ? 1 : 50));

        Show($"heavy user; {fields}{limit}");
        Assert.InRange(Envoy.Passed, _allowed * leastPercent / 100, _allowed);
    }

    [Theory]
    [InlineData("")]
    [InlineData("cost: 7,")]
    [Trait("Category", "Exhaustive")]
    public async Task HeavyUser_WithAnOverflow_GetsTheQuotaAndTheBalance(string fields)
    {
        const string Wallet = "{ id: wallet, key: [user], cost: 2, limit: { algorithm: credits, max: 600, initial: 600 } }";
        await StartAsync($"{RuleOf(Daily, $"{fields} overflow: wallet,")}, {Wallet}");

        await RunAsync(40, step => Offer("heavy", step == 0 ? 1 : 50));

        Assert.Equal(_allowed, Envoy.Passed);
    }

    [Fact]
    public async Task Rule_WithLessBurstThanOneSecond_GivesItsRate()
    {
        await StartAsync(RuleOf("gcra, rate: 50/s, burst: 2"));
        await RunAsync(40, step => Offer("heavy", step == 0 ? 1 : 50));

        Assert.InRange(Envoy.Passed, 34 * 50, (41 * 50) + 2);
    }

    [Theory]
    [InlineData("token-bucket, capacity: 5000, refill: 1000/s")]
    [InlineData("token-bucket, capacity: 6, refill: 1/s")]
    [InlineData("fixed-window, limit: 18, window: 1m")]
    [InlineData(Daily)]
    [Trait("Category", "Exhaustive")]
    public async Task LightUser_GetsEveryBurst(string limit)
    {
        await StartAsync(RuleOf(limit));
        await RunAsync(36, step => Offer("light", step == 0 ? 1 : step == 1 ? 5 : step % (12 * StepsPerSecond) == 0 ? 6 : 0));

        Show($"light user; {limit}");
        Assert.Equal((18, 18), (_allowed, Envoy.Passed));
    }

    [Theory]
    [InlineData(Daily, 1)]
    [InlineData(Daily, 300)]
    [InlineData("credits, max: 5000, initial: 1000", 1)]
    [InlineData("sliding-log, limit: 1000, window: 1d", 7)]
    [InlineData("token-bucket, capacity: 1000, refill: 1/d", 7)]
    public async Task IdleUser_IsAbandoned_AndPaysOnlyForRequests(string limit, int requests)
    {
        await StartAsync(RuleOf(limit));
        await RunAsync(40, step => Offer("idle", step == 0 ? requests : 0));

        Show($"idle user; {limit}; {await RemainingAsync("idle")} left");
        Assert.Equal((0, requests, 1000 - requests), (Envoy.BucketCount, Envoy.Passed, await RemainingAsync("idle")));
    }

    [Fact]
    public async Task SpentUser_StaysDeniedWhileIdle_AndIsAbandonedWhenTheRuleHasRoom()
    {
        await StartAsync(RuleOf("fixed-window, limit: 2, window: 1m"));
        await RunAsync(50, step => Offer("spent", step < 4 ? 1 : 0));
        Assert.Equal((2, 0), (Envoy.Passed, Envoy.Offer("spent")));

        await RunAsync(40);
        Assert.Equal((0, 2), (Envoy.BucketCount, await RemainingAsync("spent")));
    }

    [Fact]
    [Trait("Category", "Exhaustive")]
    public async Task TwentyThousandUsers_AreEachLimited_AndThenAbandoned()
    {
        await StartAsync(RuleOf("fixed-window, limit: 5, window: 30s"));
        var users = Enumerable.Range(0, 20_000).Select(i => $"customer-{i:D30}@example.com").ToList();
        await RunAsync(6, step => users.ForEach(user => Offer(user, step == 0 ? 1 : step is 1 or 2 or 22 ? 3 : 0)));

        Show("20,000 users; fixed-window, limit: 5, window: 30s");
        Assert.Equal((200_000, 100_000, 100_000), (Envoy.Offered, Envoy.Passed, _allowed));
        foreach (var seconds in new[] { 4, 30 })
        {
            _node!.Node.VirtualClock!.Advance(TimeSpan.FromSeconds(seconds));
            await Envoy.ExchangeAsync();
        }

        Assert.Equal(0, Envoy.BucketCount);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Proxies_WithOneLimit_GetEqualShares(bool isOneUser)
    {
        await StartAsync("{ id: all, match: { user: '*' }, limit: { algorithm: token-bucket, capacity: 40, refill: 30/s } }", proxies: 3);
        await RunAsync(40, step => Array.ForEach([0, 1, 2], i => Offer(isOneUser ? "one" : $"user-{i}", Math.Clamp(step + 1 - (5 * i), 0, 20), i)));

        Show("three proxies");
        Assert.InRange(_proxies.Sum(proxy => proxy.Passed), _allowed * 85 / 100, _allowed);
        Assert.All(_proxies, proxy => Assert.InRange(proxy.Passed, _allowed / 4, _allowed * 2 / 5));
    }

    [Fact]
    public async Task Balance_UnderRandomTrafficOfTwoProxies_EndsExact()
    {
        await StartAsync(RuleOf("credits, max: 100000, initial: 100000") + ", { id: pace, key: [user], limit: { algorithm: token-bucket, capacity: 60, refill: 20/s } }", proxies: 2);
        var random = new Random(1);
        await RunAsync(40, _ => Offer("ann", random.Next(3) * random.Next(15), random.Next(2)));
        await RunAsync(40);

        Show("random traffic");
        var passed = _proxies.Sum(proxy => proxy.Passed);
        Assert.InRange(passed, _allowed / 2, 60 + (40 * 20));
        Assert.Equal(100_000 - passed, await RemainingAsync("ann"));
    }

    [Theory]
    [InlineData(1_100, "", 4)]
    [InlineData(8_192, "", 4)]
    [InlineData(8_193, "", 0)]
    [InlineData(1, "cost: user,", 0)]
    public async Task BadBucket_IsLimitedOrDenied_AndTheStreamGoesOn(int length, string fields, int passed)
    {
        await StartAsync(RuleOf("fixed-window, limit: 5, window: 1d", fields));
        await Envoy.Call.RequestStream.WriteAsync(new() { Domain = "shop", BucketQuotaUsages = { UsageOf("huge", ulong.MaxValue), new RateLimitQuotaUsageReports.Types.BucketQuotaUsage() } });
        var bad = new string('x', length);
        Envoy.Offer(bad);
        Envoy.Offer("1");
        await RunAsync(1);

        Assert.Equal((passed, 4), (Envoy.Offer(bad, 10), Envoy.Offer("1", 10)));
    }

    [Theory]
    [InlineData("mode: shadow,", false)]
    [InlineData("", true)]
    public async Task Shadow_CountsAndRefusesNothing(string fields, bool isShadow)
    {
        await StartAsync(RuleOf(Daily, fields), isShadow: isShadow);
        await RunAsync(6, step => Offer("ann", step < 12 ? 100 : 0));

        Assert.Equal((1_200, 0), (Envoy.Passed, await RemainingAsync("ann")));
    }

    [Fact]
    public async Task Rule_ThatChanges_ChangesTheQuotaAtOnce()
    {
        await StartAsync(RuleOf(Daily));
        await RunAsync(1, _ => Offer("ann", 1));

        await _node!.Node.Rules.ReplaceAsync([]);
        await Envoy.ExchangeAsync();
        Assert.Equal(2_000, Envoy.Offer("ann", 2_000));

        await _node.Node.Rules.ReplaceAsync([LimitBy.TokenBucket("other", 3, "1/s", "user")]);
        await Envoy.ExchangeAsync();
        Assert.Equal(3, Envoy.Offer("ann", 10));

        // The requests from the time without a limit are no debt.
        await RunAsync(15);
        Assert.Equal(3, Envoy.Offer("ann", 10));
    }

    [Fact]
    public async Task Stream_ThatIsLost_CostsItsQuotaOnce()
    {
        await StartAsync(RuleOf(Daily));
        await RunAsync(1, step => Offer("ann", step == 0 ? 1 : 10));
        await Envoy.ExchangeAsync();
        await Envoy.ReconnectAsync();
        await RunAsync(40);

        Assert.Equal((31, 1000 - 1 - 50), (Envoy.Passed, await RemainingAsync("ann")));
    }

    [Fact]
    public async Task Stream_EndsWithTheServer()
    {
        await StartAsync(RuleOf(Daily));
        await Envoy.ExchangeAsync();

        // A stop begins with this. The rest of it closes the connection, and .NET's client then fails a call whose request is still open.
        _node!.Node.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();

        Assert.False(await Envoy.Call.ResponseStream.MoveNext(default));
        Assert.Equal(StatusCode.OK, Envoy.Call.GetStatus().StatusCode);
        Envoy.Call.Dispose();
        await _node.Node.StopAsync();
    }

    [Fact]
    public async Task Stream_WithoutADomain_IsInvalid()
    {
        await StartAsync(RuleOf(Daily));
        await Envoy.Call.RequestStream.WriteAsync(new() { BucketQuotaUsages = { UsageOf("ann", 1) } });

        Assert.Equal(StatusCode.InvalidArgument, (await Assert.ThrowsAsync<RpcException>(() => Envoy.Call.ResponseStream.MoveNext(default))).StatusCode);
    }

    [Fact]
    public async Task Stream_WithoutRoom_DeniesNewBucketsUntilOthersGo()
    {
        var stream = new QuotaStream(null, new(1 << 20, countsKeys: true), maxBytes: 300);
        var first = stream.Report(UsageOf("ann", 1), 0)!;
        Assert.Null(stream.Report(UsageOf("bob", 1), 0));
        Assert.Null(stream.Report(UsageOf("bob", 0), 0));

        var actions = (await stream.Outbox.ReadAsync(default))!.BucketAction;
        Assert.Equal(RateLimitStrategy.Types.BlanketRule.DenyAll, actions[0].QuotaAssignmentAction.RateLimitStrategy.BlanketRule);
        Assert.NotNull(actions[1].AbandonAction);
        stream.Abandon(first);
        Assert.NotNull(stream.Report(UsageOf("bob", 1), 0));
    }

    [Fact]
    public void Streams_WithMoreBucketsThanFit_LeaveRoomForOneAnother()
    {
        var memory = new BucketMemory(1 << 20, countsKeys: true);
        int Fill(QuotaStream stream) => Enumerable.Range(0, 1_000).Count(user => stream.Report(UsageOf($"{user}", 1), 0) is not null);

        Assert.InRange(Fill(new(null, memory)), 400, 500);
        Assert.InRange(Fill(new(null, memory)), 100, 125);
        Assert.InRange(memory.Used, 0, memory.Max);
    }

    [Fact]
    public async Task Proxy_ThatDoesNotRead_IsDisconnected()
    {
        var (outbox, large) = (new QuotaOutbox(), UsageOf(new('x', 1024 * 1024), 1).BucketId);
        for (var i = 0; i < 130; i++)
        {
            outbox.Deny(large);
        }

        for (var i = 0; i < 128; i++)
        {
            await outbox.ReadAsync(default);
        }

        Assert.Equal(429, (await Assert.ThrowsAsync<ApiProblemException>(() => outbox.ReadAsync(default))).Problem.Status);
    }

    private static string RuleOf(string limit, string fields = "") => $"{{ id: each, key: [user], {fields} limit: {{ algorithm: {limit} }} }}";

    private static RateLimitQuotaUsageReports.Types.BucketQuotaUsage UsageOf(string user, ulong requests) =>
        new() { BucketId = new() { Bucket = { ["user"] = user } }, NumRequestsAllowed = requests, NumRequestsDenied = requests };

    private async Task StartAsync(string rules, int proxies = 1, bool isShadow = false)
    {
        _node = await TestNode.StartAsync($"version: 1\nrules: [{rules}]\n", server =>
        {
            GrpcCaller.Listen(server);
            server.Get<EnvoyOptions>().Shadow = isShadow;
        });
        _exact = new(new LocalRules(_node.Node.Rules.Current.Rules), new() { TimeProvider = _node.Node.VirtualClock! });
        _proxies = [.. Enumerable.Range(0, proxies).Select(_ => new EnvoyModel(_node.Node))];
    }

    private void Offer(string user, int requests, int proxy = 0)
    {
        _proxies[proxy].Offer(user, requests);
        for (var i = 0; i < requests; i++)
        {
            _allowed += _exact!.ReserveAsync(new([("user", user), ("domain", "shop")])) is { IsCompleted: true, Result.IsAllowed: true } ? 1 : 0;
        }
    }

    /// <summary>Lets time pass. The requests of a step come before the answers of the same instant, as if those were still on their way.</summary>
    private async Task RunAsync(int seconds, Action<int>? offer = null)
    {
        for (var step = 0; step < seconds * StepsPerSecond; step++)
        {
            offer?.Invoke(step);
            foreach (var proxy in _proxies)
            {
                await proxy.ExchangeAsync();
            }

            _node!.Node.VirtualClock!.Advance(TimeSpan.FromSeconds(1) / StepsPerSecond);
        }
    }

    private async Task<int> RemainingAsync(string user) => (int)(await _node!.Node.Throttle.InspectAsync("each", user))!.Value.Limiter.Remaining;

    private void Show(string what) =>
        output.WriteLine($"{what}: offered {_proxies.Sum(proxy => proxy.Offered)}, passed {string.Join(" + ", _proxies.Select(proxy => proxy.Passed))}, allowed by the rule {_allowed}");
}
