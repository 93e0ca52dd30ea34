using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Rules;
using Throttle.Remote;
using Throttle.Server.Access;
using Throttle.Tests.Server.Grpc;
using Throttle.Tests.Server.Http;

namespace Throttle.Tests.Server.Remote;

/// <summary>Rules with <c>on-error: deny</c> hold while the server is down, and reveal their conditions only to a token that may read them.</summary>
public sealed class RemoteFailClosedTests
{
    private const string Rules = """
        version: 1
        rules:
          - { id: open, key: [user], limit: { algorithm: gcra, rate: 1/h, burst: 9 } }
          - { id: cards, key: [card], on-error: deny, limit: { algorithm: gcra, rate: 1/h, burst: 9 } }
          - { id: login, match: { path: [/login, /hidden/**] }, key: [ip], on-error: deny, limit: { algorithm: gcra, rate: 1/h, burst: 9 } }
          - { id: staff, match: { role: staff }, instead-of: [login, open], limit: { algorithm: unlimited } }
          - { id: named, only-by-name: true, key: [shop], on-error: deny, limit: { algorithm: gcra, rate: 1/h, burst: 9 } }
          - { id: trial, key: [shop], mode: shadow, on-error: deny, limit: { algorithm: gcra, rate: 1/h, burst: 9 } }
          - id: plans
            key: [tenant]
            on-error: deny
            limit: { by: plan, default: { algorithm: gcra, rate: 1/h, burst: 9 }, gold: { algorithm: unlimited } }
        """;

    [Theory]
    [InlineData(AccessScopes.Ask | AccessScopes.Read)]
    [InlineData(AccessScopes.Ask)]
    public async Task Request_InAnOutage_IsRefusedByTheRuleThatItMatches(AccessScopes scopes)
    {
        using var folder = new TempFolder();
        var (secret, mayRead) = (AccessToken.Create(), scopes.HasFlag(AccessScopes.Read));
        await using var node = await StartAsync(folder, new("app", scopes, AccessToken.HashOf(secret)), askNeedsToken: true);
        await using var link = new FaultyLink(RemoteHarness.AddressOf(node.Node));
        using var throttle = RemoteThrottle.Create(link.Address, new() { Token = secret });
        await throttle.ReserveEachAsync([new([("path", "/login"), ("ip", "1")]), new([("tenant", "1"), ("plan", "free")]), new([("tenant", "1"), ("plan", "gold")])]);
        (ThrottleRequest Request, string? RefusedBy)[] rows =
        [
            (new([("user", "2")]), null),
            (new([("shop", "2")]), null),
            (new([("user", "2"), ("card", "2")]), "cards"),
            (new([("ip", "2"), ("path", "/login")]), "login"),
            (new([("ip", "2"), ("path", "/other")]), null),
            (new([("path", "/login")]), null),
            (new([("ip", "2"), ("path", "/login"), ("role", "staff")]), null),
            (new([("ip", "2"), ("path", "/hidden/a")]), mayRead ? "login" : null),
            (new([("tenant", "2"), ("plan", "free")]), "plans"),
            (new([("tenant", "2"), ("plan", "gold")]), null),
            (new([("shop", "2")]) { Rule = "named" }, "named"),
            (new() { Rule = "login", Key = "2" }, "login"),
            (new([("card", "2")]) { Rule = "open" }, null),
        ];

        await link.CutAsync();
        var decisions = await throttle.ReserveEachAsync([.. rows.Select(row => row.Request)]);

        Assert.Equal(rows.Select(row => row.RefusedBy), decisions.Select(decision => decision.IsAllowed ? null : decision.Rule?.Id));
        Assert.Equal(mayRead, link.HasCarried("hidden"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Token_ForSomeRules_LearnsNoConditions(bool askNeedsToken)
    {
        using var folder = new TempFolder();
        var secret = AccessToken.Create();
        await using var node = await StartAsync(folder, new("app", AccessScopes.Ask | AccessScopes.Read, AccessToken.HashOf(secret)) { Rules = ["cards"] }, askNeedsToken);
        await using var link = new FaultyLink(RemoteHarness.AddressOf(node.Node));
        using var throttle = RemoteThrottle.Create(link.Address, new() { Token = secret });

        Assert.Null(await throttle.CheckHealthAsync());

        Assert.Equal((true, !askNeedsToken, false), (link.HasCarried("cards"), link.HasCarried("login"), link.HasCarried("hidden")));
    }

    [Fact]
    public async Task Token_ThatMayOnlyRead_StillInspects()
    {
        using var folder = new TempFolder();
        var secret = AccessToken.Create();
        await using var node = await StartAsync(folder, new("app", AccessScopes.Read, AccessToken.HashOf(secret)), askNeedsToken: true);
        using var throttle = new RemoteThrottle(RemoteHarness.AddressOf(node.Node), new() { Token = secret });

        Assert.Equal(9, (await throttle.InspectAsync("cards", "1"))?.Limiter.Remaining);
        Assert.NotNull(await throttle.CheckHealthAsync());
        await Assert.ThrowsAsync<UnauthorizedAccessException>(async () => await throttle.RunAsync("cards", "1", new ReturnOp(new(1, 0))));
    }

    [Fact]
    public async Task Rules_EditedBeforeTheOutage_DecideAsTheyAreNow()
    {
        await using var node = await TestNode.StartAsync(Rules, GrpcCaller.Listen);
        await using var link = new FaultyLink(RemoteHarness.AddressOf(node.Node));
        using var throttle = RemoteThrottle.Create(link.Address);
        ThrottleRequest[] requests = [new() { Rule = "cards" }, new() { Rule = "open" }];
        await throttle.ReserveEachAsync(requests);
        await node.Node.Rules.ReplaceAsync([.. node.Node.Rules.Current.Rules.Select(rule => rule with { OnError = rule.Id is "open" ? OnError.Deny : OnError.Allow })]);
        await throttle.CheckHealthAsync();

        await link.CutAsync();

        Assert.Equal([true, false], (await throttle.ReserveEachAsync(requests)).Select(decision => decision.IsAllowed));
    }

    private static async Task<TestNode> StartAsync(TempFolder folder, AccessToken token, bool askNeedsToken)
    {
        await new TokenList([token]).WriteAsync(folder.PathOf("tokens.json"), CancellationToken.None);
        return await TestNode.StartAsync(Rules, server =>
        {
            GrpcCaller.Listen(server);
            (server.Options.Tokens, server.Options.AskNeedsToken) = (folder.PathOf("tokens.json"), askNeedsToken);
        });
    }
}
