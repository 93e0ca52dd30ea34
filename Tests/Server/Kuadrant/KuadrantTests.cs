using Google.Protobuf.WellKnownTypes;
using Throttle.Server.Envoy.Protocol;
using Throttle.Server.Kuadrant.Protocol;
using Throttle.Tests.Server.Grpc;
using Throttle.Tests.Server.Http;
using Code = Throttle.Server.Envoy.Protocol.RateLimitResponse.Types.Code;

namespace Throttle.Tests.Server.Kuadrant;

/// <summary>Kuadrant's service over rules.</summary>
public sealed class KuadrantTests : IAsyncLifetime
{
    private const string Service = "kuadrant.service.ratelimit.v1.RateLimitService/";

    private const string Rules = """
        version: 1
        rules:
          - { id: tokens, match: { domain: llm }, key: [user], limit: { algorithm: fixed-window, limit: 1000, window: 1d } }
          - { id: small, match: { domain: small }, key: [user], limit: { algorithm: token-bucket, capacity: 10, refill: 10/m } }
          - { id: priced, match: { domain: priced }, key: [user], cost: 3, limit: { algorithm: token-bucket, capacity: 12, refill: 12/m } }
          - { id: owing, match: { domain: debt }, key: [user], limit: { algorithm: token-bucket, capacity: 10, refill: 10/m, debt: 20 } }
          - { id: both, match: { domain: debt }, limit: { algorithm: fixed-window, limit: 1000, window: 1d } }
          - { id: month, match: { domain: paid }, key: [user], overflow: wallet, limit: { algorithm: fixed-window, limit: 10, window: 1d } }
          - { id: wallet, key: [user], limit: { algorithm: credits, max: 20, initial: 20 } }
        """;

    private TestNode? _node;
    private GrpcCaller? _caller;

    public async Task InitializeAsync()
    {
        _node = await TestNode.StartAsync(Rules, GrpcCaller.Listen);
        _caller = new(_node.Node);
    }

    public async Task DisposeAsync()
    {
        _caller!.Dispose();
        await _node!.DisposeAsync();
    }

    [Theory]
    [InlineData(10, 5, 15)]
    [InlineData(4, 25, 1)]
    [InlineData(10, 21, 0)]
    public async Task Report_BeyondAQuota_ChargesItsOverflowOnce(uint first, uint second, long left)
    {
        await ReportAsync(first, "paid");
        await ReportAsync(second, "paid");

        var answer = await _caller!.AskAsync<RateLimitRequest, RateLimitResponse>($"{Service}CheckRateLimit", Request("paid"));
        Assert.Equal((left > 0 ? Code.Ok : Code.OverLimit, left), (answer.OverallCode, await RemainingOfAsync("wallet")));
    }

    [Fact]
    public async Task Check_TakesNothing()
    {
        for (var i = 0; i < 3; i++)
        {
            var answer = await _caller!.AskAsync<RateLimitRequest, RateLimitResponse>($"{Service}CheckRateLimit", Request("llm", 500));
            Assert.Equal((Code.Ok, 1000u), (answer.OverallCode, Assert.Single(answer.Statuses).LimitRemaining));
        }
    }

    [Fact]
    public async Task Report_CountsHits_UntilNothingIsLeft()
    {
        await ReportAsync(600);
        Assert.Equal(400, await RemainingAsync());
        await ReportAsync(600);

        Assert.Equal(0, await RemainingAsync());
        Assert.Equal(Code.OverLimit, (await _caller!.AskAsync<RateLimitRequest, RateLimitResponse>($"{Service}CheckRateLimit", Request("llm"))).OverallCode);
    }

    [Fact]
    public async Task Report_OfNegativeHits_GivesThemBack()
    {
        await ReportAsync(600);
        var back = Request("llm", 200);
        back.Descriptors[0].IsNegativeHits = true;

        await _caller!.AskAsync<RateLimitRequest, RateLimitResponse>($"{Service}Report", back);

        Assert.Equal(600, await RemainingAsync());
    }

    [Fact]
    public async Task Report_ToAnEmptyBucket_CountsForTheOtherRules_AndUpToTheDebt()
    {
        await ReportAsync(10, "debt");
        await ReportAsync(5, "debt");
        Assert.Equal((0, 985), (await RemainingOfAsync("owing"), await RemainingOfAsync("both")));

        // It owes 5 permits, which come in 30 seconds.
        _node!.Node.VirtualClock!.Advance(TimeSpan.FromSeconds(36));
        Assert.Equal(1, await RemainingOfAsync("owing"));

        // It may owe 20, which come in 2 minutes. Nothing is counted beyond that.
        await ReportAsync(500, "debt");
        await ReportAsync(1, "debt");
        _node.Node.VirtualClock.Advance(TimeSpan.FromSeconds(120));
        Assert.Equal((0, 484), (await RemainingOfAsync("owing"), await RemainingOfAsync("both")));
        _node.Node.VirtualClock.Advance(TimeSpan.FromSeconds(6));
        Assert.Equal(1, await RemainingOfAsync("owing"));
    }

    [Fact]
    public async Task Reserve_HoldsTheEstimate_AndCommitCountsTheRealAmount()
    {
        var first = await ReserveAsync(600);
        Assert.Equal((Code.Ok, Code.OverLimit), (first.Code, (await ReserveAsync(600)).Code));
        Assert.Equal(400, await RemainingAsync());

        Assert.True((await CommitAsync(first.ReservationId, 100)).ReservationReleased);
        Assert.Equal(900, await RemainingAsync());

        // Sent again, it counts once.
        await CommitAsync(first.ReservationId, 100);
        Assert.Equal(900, await RemainingAsync());
    }

    [Fact]
    public async Task Reserve_ThatNobodyCommits_ComesBack()
    {
        var held = await ReserveAsync(600, TimeSpan.FromSeconds(30));
        _node!.Node.VirtualClock!.Advance(TimeSpan.FromSeconds(31));

        Assert.Equal(1000, await RemainingAsync());
        Assert.False((await CommitAsync(held.ReservationId, 100)).ReservationReleased);
        Assert.Equal(900, await RemainingAsync());
    }

    [Theory]
    [InlineData("small", 5)]
    [InlineData("priced", 6)]
    public async Task Reserve_AboveTheLimit_HoldsHalfOfIt(string domain, long half)
    {
        var held = await _caller!.AskAsync<ReserveRequest, ReserveResponse>(
            $"{Service}Reserve", new() { Domain = domain, Descriptors = { Request(domain).Descriptors }, Amount = 5000 });

        Assert.Equal(Code.Ok, held.Code);
        Assert.Equal(half, await RemainingAsync(domain));
    }

    [Fact]
    public async Task Commit_WithoutAReservation_CountsAsReport()
    {
        Assert.False((await CommitAsync("", 100)).ReservationReleased);
        Assert.False((await CommitAsync("nonsense", 100)).ReservationReleased);
        Assert.Equal(800, await RemainingAsync());
    }

    private static RateLimitRequest Request(string domain, uint hits = 0) => new()
    {
        Domain = domain,
        HitsAddend = hits,
        Descriptors = { new RateLimitDescriptor { Entries = { new RateLimitDescriptor.Types.Entry { Key = "user", Value = "42" } } } },
    };

    private Task<RateLimitResponse> ReportAsync(uint hits, string domain = "llm") => _caller!.AskAsync<RateLimitRequest, RateLimitResponse>($"{Service}Report", Request(domain, hits));

    private Task<ReserveResponse> ReserveAsync(ulong amount, TimeSpan? ttl = null) => _caller!.AskAsync<ReserveRequest, ReserveResponse>(
        $"{Service}Reserve", new() { Domain = "llm", Descriptors = { Request("llm").Descriptors }, Amount = amount, Ttl = ttl is { } time ? Duration.FromTimeSpan(time) : null });

    private Task<CommitResponse> CommitAsync(string reservation, ulong amount) => _caller!.AskAsync<CommitRequest, CommitResponse>(
        $"{Service}Commit", new() { Domain = "llm", Descriptors = { Request("llm").Descriptors }, ReservationId = reservation, ActualAmount = amount });

    private async Task<long> RemainingOfAsync(string rule) =>
        (await _node!.Node.Throttle.PeekAsync(new([("domain", "debt"), ("user", "42")], Cost: 0) { Rule = rule })).Remaining;

    private async Task<long> RemainingAsync(string domain = "llm") =>
        (await _caller!.AskAsync<RateLimitRequest, RateLimitResponse>($"{Service}CheckRateLimit", Request(domain))).Statuses[0].LimitRemaining;
}
