using System.Text.Json.Nodes;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Remote;
using Throttle.Remote.Messages;
using Throttle.Server.Access;
using Throttle.Tests.Server.Grpc;
using Throttle.Tests.Server.Http;

namespace Throttle.Tests.Server.Remote;

/// <summary>The client counts the rules with <c>on-error: local</c> while its server is down.</summary>
public sealed class RemoteLocalTests : IAsyncLifetime, IDisposable
{
    private const string Rules = """
        version: 1
        rules:
          - { id: open, key: [user], limit: { algorithm: gcra, rate: 1/h, burst: 1 } }
          - { id: cards, key: [card], on-error: deny, limit: { algorithm: gcra, rate: 1/h, burst: 9 } }
          - { id: login, match: { path: /login }, key: [ip], on-error: local, limit: { algorithm: gcra, rate: 1/h, burst: 3 } }
          - { id: staff, match: { role: staff }, instead-of: [login], limit: { algorithm: unlimited } }
          - { id: office, match: { ip: 10.0.0.0/8 }, instead-of: [login], limit: { algorithm: unlimited } }
          - id: monitor
            match: { cookie: "*pass=sesame*" }
            instead-of: [login]
            key: [ip]
            limit: { algorithm: gcra, rate: 1/h, burst: 987654 }
          - id: trials
            match: { api-key: [sk_trial_*, open-sesame], agent: { not: "*Checker/*" } }
            key: [api-key]
            on-error: local
            limit: { algorithm: gcra, rate: 1/h, burst: 2 }
          - { id: abuse, match: { team: evil }, instead-of: [login], limit: { algorithm: block } }
          - id: strict
            match: { team: "new-*" }
            instead-of: [login]
            on-error: deny
            limit: { by: plan, default: { algorithm: gcra, rate: 1/h, burst: 1 }, gold: { algorithm: unlimited } }
          - { id: friends, match: { team: new-friend }, instead-of: [strict], limit: { algorithm: unlimited } }
          - { id: wallet, key: [wallet], limit: { algorithm: credits, initial: 5, max: 5 } }
          - { id: named, only-by-name: true, key: [shop], on-error: local, limit: { algorithm: concurrency, limit: 1, lease: 1m } }
          - id: resets
            match: { path: "/users/{name}/reset", method: POST }
            key: [name]
            on-error: local
            limit: { algorithm: gcra, rate: 1/h, burst: 2 }
          - { id: calls, key: [host], on-error: local, limit: { algorithm: spacing, interval: 1h, reservations: 3 } }
          - id: plans
            key: [tenant]
            on-error: local
            limit: { by: plan, default: { algorithm: gcra, rate: 1/h, burst: 2 }, gold: { algorithm: gcra, rate: 1/h, burst: 4 } }
        """;

    private static readonly ThrottleRequest Login = new([("path", "/login"), ("ip", "1")]);

    private static readonly (ThrottleRequest Request, int Allowed)[] Rows =
    [
        (Login, 3),
        (new([("path", "/login"), ("ip", "2")]), 3),
        (new([("path", "/other"), ("ip", "2")]), 6),
        (new([("path", "/login"), ("ip", "2"), ("role", "staff")]), 6),
        (new([("path", "/login"), ("ip", "3"), ("role", "guest")]), 3),
        (new([("path", "/login"), ("ip", "10.1.2.3")]), 6),
        (new([("path", "/login"), ("ip", "4"), ("cookie", "a=1; pass=sesame; b=2")]), 6),
        (new([("path", "/login"), ("ip", "4"), ("cookie", "a=1; pass=guess"), ("hashed-3-0", "match")]), 3),
        (new([("path", "/login"), ("ip", "5"), ("team", "evil")]), 3),
        (new([("path", "/login"), ("ip", "6"), ("team", "new-1")]), 0),
        (new([("path", "/login"), ("ip", "6"), ("team", "new-1"), ("plan", "gold")]), 6),
        (new([("path", "/login"), ("ip", "6"), ("team", "new-friend")]), 6),
        (WithAlias([("api-key", "a, sk_trial_3")], "api-key", "sk_trial_3"), 2),
        (WithAlias([("path", "/login"), ("ip", "7"), ("role", "a, staff")], "role", "staff"), 3),
        (new([("api-key", "sk_trial_1")]), 2),
        (new([("api-key", "open-sesame"), ("agent", "curl/8")]), 2),
        (new([("api-key", "sk_trial_2"), ("agent", "a/1 Checker/2 b/3")]), 6),
        (new([("api-key", "sk_live_1")]), 6),
        (new([("user", "1")]), 6),
        (Reset("ann"), 2),
        (Reset("bob"), 2),
        (Reset("bob") with { Rule = "resets" }, 0),
        (Reset("bob", "GET"), 6),
        (new([("tenant", "1"), ("plan", "free"), ("user", "1")]), 2),
        (new([("tenant", "2"), ("plan", "gold")]), 4),
        (new([("tenant", "3"), ("card", "1")]), 0),
        (new([("shop", "1")]), 6),
        (new() { Rule = "named", Key = "1" }, 1),
        (new ThrottleRequest([("shop", "2"), ("tenant", "4")]).WithRules(["named"]), 1),
    ];

    private readonly TempFolder _folder = new();
    private readonly string _asker = AccessToken.Create();
    private readonly string _reader = AccessToken.Create();
    private readonly string _refunder = AccessToken.Create();
    private TestNode _node = null!;
    private FaultyLink _link = null!;

    public async Task InitializeAsync()
    {
        AccessToken[] tokens =
        [
            new("asker", AccessScopes.Ask, AccessToken.HashOf(_asker)),
            new("reader", AccessScopes.Ask | AccessScopes.Read, AccessToken.HashOf(_reader)),
            new("refunder", AccessScopes.Ask | AccessScopes.Refund, AccessToken.HashOf(_refunder)),
        ];
        await new TokenList(tokens).WriteAsync(_folder.PathOf("tokens.json"), CancellationToken.None);
        _node = await TestNode.StartAsync(Rules, server =>
        {
            GrpcCaller.Listen(server);
            (server.Options.Tokens, server.Options.AskNeedsToken) = (_folder.PathOf("tokens.json"), true);
        });
        _link = new(RemoteHarness.AddressOf(_node.Node));
    }

    public async Task DisposeAsync()
    {
        await _link.DisposeAsync();
        await _node.DisposeAsync();
    }

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Requests_InAnOutage_GetOneLimitOfTheirRules(bool mayRead)
    {
        using var throttle = await ConnectAndCutAsync(mayRead);
        var allowed = new List<int>();
        foreach (var (request, _) in Rows)
        {
            var decisions = await throttle.ReserveEachAsync([.. Enumerable.Repeat(request, 5)]);
            allowed.Add(decisions.Append(await throttle.AcquireAsync(request)).Count(decision => decision.IsAllowed));
        }

        Assert.Equal(Rows.Select(row => row.Allowed), allowed);
        Assert.True(await throttle.PeekAsync(Login) is { IsAllowed: false, IsLocal: true, Error: null, RetryAfter.TotalMinutes: > 50 });
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task PatternsAndTheLimitsOfExceptions_ReachOnlyAClientThatMayRead(bool mayRead)
    {
        using var throttle = await ConnectAndCutAsync(mayRead);

        Assert.All(["sesame", "sk_trial_", "Checker", "987654"], secret => Assert.Equal(mayRead, _link.HasCarried(secret)));
    }

    [Fact]
    public async Task Refund_WithoutAnInstantAfterAnOutage_ReachesTheOtherRulesOfItsRequest()
    {
        var clock = new SkippingClock();
        var options = RemoteHarness.OptionsOn(clock);
        options.Token = _refunder;
        using var throttle = RemoteThrottle.Create(_link.Address, options);
        var request = new ThrottleRequest([("tenant", "1"), ("plan", "free"), ("wallet", "1")]);
        await throttle.PeekAsync(request);
        _link.Freeze();
        var asking = throttle.AcquireAsync(new ThrottleRequest([("tenant", "1"), ("plan", "free")])).AsTask();
        await clock.SkipUntilAsync(asking);
        Assert.True((await asking).IsLocal);
        _link.Thaw();
        await clock.SkipUntilAsync(Eventually.IsTrueAsync(async () => await throttle.CheckHealthAsync() is null, "the server answers"));
        Assert.Equal(4, (await throttle.AcquireAsync(request)).Rules.Single(answer => answer.Rule.Id == "wallet").Limiter.Remaining);

        await throttle.ReturnAsync(request);

        Assert.Equal(5, (await throttle.PeekAsync(new([("wallet", "1")], 0))).Remaining);
    }

    [Fact]
    public async Task Permits_GrantedInAnOutage_ComeBackWithoutTheServer()
    {
        using var throttle = await ConnectAndCutAsync(mayRead: false);
        var plain = await throttle.AcquireAsync(Login);
        var dated = await throttle.AcquireAsync(Login);
        var held = await throttle.AcquireAsync(Login with { Id = new("one") });
        var report = new ThrottleRequest { Rule = "named", Key = "1" };
        var lease = (await throttle.AcquireAsync(report)).Lease!;

        Assert.True(await throttle.ReturnAsync(plain));
        Assert.True((await throttle.ReturnAsync(Login, dated.At)).IsReturned);
        Assert.Equal(0, (await throttle.SettleAsync(held.Hold!, 0))[0].Settlement?.Charged);
        Assert.NotNull(await throttle.RenewLeaseAsync(lease));
        Assert.True(await throttle.EndLeaseAsync(lease));

        Assert.True((await throttle.AcquireAsync(Login with { Cost = 3 })).IsAllowed);
        Assert.True((await throttle.ReturnAsync(Login)).IsReturned);
        Assert.True((await throttle.AcquireAsync(report)).IsAllowed);
    }

    [Fact]
    public async Task SpacedCalls_InAnOutage_StartInTurn()
    {
        using var throttle = await ConnectAndCutAsync(mayRead: false);
        var call = new ThrottleRequest([("host", "a")]) { MaxWait = TimeSpan.FromDays(1) };
        await throttle.ReserveAsync(call);
        var second = await throttle.ReserveAsync(call);

        Assert.Equal(PermitOutcome.Wait, (await throttle.Spacing.StartAsync(second)).Outcome);
        Assert.Equal(PermitOutcome.Wait, (await throttle.Spacing.StartAsync(call, second.At)).Outcome);
    }

    [Fact]
    public void LocalAnswer_ForAnOlderClient_FailsOpenAndHasNoPermits()
    {
        var rule = LimitBy.SlidingLog("login", 3, "1m", "ip") with { OnError = OnError.Local };
        var granted = LimiterDecision.Allowed(3, 2, 0, 1, new(1, 1)) with { IsLocal = true };

        var message = RuleMessages.Write(new(rule, "1", granted), withGrant: true);

        var known = JsonNode.Parse(message.Grant.Terms)!.AsArray();
        known.RemoveAt(5);
        Assert.Equal(rule with { OnError = OnError.Allow }, RuleTerms.Parse("login", known.ToJsonString()));
        Assert.Equal(0, message.Grant.Permits);
        Assert.True(RuleMessages.Read(message) is { IsLocal: true, Limiter.Grant.Permits: 1, Rule.OnError: OnError.Local });
    }

    private async Task<RemoteThrottle> ConnectAndCutAsync(bool mayRead)
    {
        var throttle = RemoteThrottle.Create(_link.Address, new() { Token = mayRead ? _reader : _asker });
        Assert.False((await throttle.AcquireAsync(Login)).IsLocal);
        await _link.CutAsync();
        return throttle;
    }

    private static ThrottleRequest WithAlias(Attributes attributes, string name, string alias) =>
        new(attributes.WithSpellings(OtherSpellings.None, [(name, alias)]));

    private static ThrottleRequest Reset(string name, string method = "POST") => new([("path", $"/users/{name}/reset"), ("method", method)]);
}
