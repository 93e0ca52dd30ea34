using Throttle.Core.Rules;
using Throttle.Server.Access;
using Throttle.Server.RuleFiles;
using Throttle.Tests.Server.Protocols;

namespace Throttle.Tests.Server.Access;

/// <summary>The rules that a token for some rules may put in force.</summary>
public sealed class LimitedEditTests
{
    private static readonly AccessToken Token = new("a", AccessScopes.Edit, "") { Rules = ["a-*"] };

    [Theory]
    [InlineData(null, "a-wallet", true)]
    [InlineData(null, "wallet", false)]
    [InlineData("wallet", "wallet", true)]
    [InlineData("wallet", null, false)]
    [InlineData("a-wallet", null, true)]
    public void Overflow_IntoAnUncoveredRule_NeedsAnAdministrator(string? before, string? after, bool isAllowed)
    {
        var quota = LimitBy.FixedWindow("a-quota", 10, "1d", "user") with { Overflow = before };
        var wallet = LimitBy.Credits("wallet", 10, 0, "user");
        var rules = new RuleSet([quota, wallet, wallet with { Id = "a-wallet", OnlyByName = true }]);

        Assert.Equal(isAllowed, Token.FaultOfEdit(rules, quota with { Overflow = after }) is null);
        Assert.Equal(before == "wallet", Token.FindUncovered(rules, Throttle.Core.LeaseText.Format("wallet", "x", Guid.NewGuid())) is null);
    }

    [Theory]
    [InlineData("match: { team: b }", "match: { team: a }", true)]
    [InlineData("match: { team: b }", "match: { team: [a, b] }", false)]
    [InlineData("match: { team: b }", "match: { team: '*' }", false)]
    [InlineData("match: { team: b }", "match: { team: { not: b } }", true)]
    [InlineData("match: { team: b }", "match: { team: { not: c } }", false)]
    [InlineData("match: { team: b }", "match: { method: GET }", false)]
    [InlineData("match: { team: b }", "mode: shadow", false)]
    [InlineData("match: { team: b }", "match: { team: a }, instead-of: [b]", false)]
    [InlineData("match: { path: /b/** }", "match: { path: /a/** }", true)]
    [InlineData("match: { path: /b/** }", "match: { path: /B/x }", false)]
    [InlineData("match: { path: /b/ }", "match: { path: /b }", false)]
    [InlineData("match: { path: /b/** }", "match: { path: /**/x }", false)]
    [InlineData("match: { host: '*.b.example' }", "match: { host: '*.a.example' }", true)]
    [InlineData("match: { ip: 10.1.0.0/16 }", "match: { ip: 10.2.0.0/16 }", true)]
    [InlineData("match: { ip: 10.1.0.0/16 }", "match: { ip: 10.0.0.0/8 }", false)]
    public void FirstRule_IsAllowedIfItSharesNoRequest(string other, string edit, bool isAllowed) =>
        Assert.Equal(isAllowed, Token.FaultOfEdit(new([RuleOf("b", other)]), RuleOf("a-new", edit)) is null);

    [Theory]
    [InlineData("key: [user]", "key: [user, path]", true)]
    [InlineData("key: [user]", "key: [ip]", false)]
    [InlineData("match: { team: a }, key: [user]", "match: { team: a }, key: [ip]", true)]
    [InlineData("match: { team: a }, mode: 'off'", "match: { team: a }", true)]
    [InlineData("match: { path: /a/** }", "match: { path: [/a/login, /a/*/x], method: POST }", true)]
    [InlineData("match: { path: /a/** }", "match: { path: /** }", false)]
    [InlineData("match: { team: a }", "match: { team: a }, instead-of: [a-old]", true)]
    [InlineData("match: { team: a }", "match: { team: a }, instead-of: [everyone]", false)]
    [InlineData("match: { team: a }, instead-of: [everyone]", "match: { team: a }, instead-of: [everyone]", true)]
    [InlineData("match: { team: a }, instead-of: [everyone]", "match: { team: [a, b] }, instead-of: [everyone]", false)]
    public void Rule_BesideOneForEveryone_IsAllowedWithinAnOwnRule(string own, string edit, bool isAllowed) =>
        Assert.Equal(isAllowed, Token.FaultOfEdit(new([RuleOf("everyone", "key: [ip]"), RuleOf("a-old", own)]), RuleOf("a-new", edit)) is null);

    [Fact]
    public async Task Edit_ThatReachesAnotherTeam_IsRefused()
    {
        await using var node = await ProtocolNode.StartAsync();
        string[] edits = ["{'limit':{'algorithm':'block'}}", "{'instead-of':['b-paid'],'limit':{'algorithm':'unlimited'}}"];

        await Assert.AllAsync(edits, async edit => Assert.Equal("rule-not-covered", (await node.SendAsync($"PUT /v1/rules/a-free {edit}", "edit:a"))["code"]));
        Assert.Equal(1, node.Server.Rules.Current.Version);
        Assert.Equal(201, (await node.SendAsync($"PUT /v1/rules/a-free {edits[1]}", "edit")).Status);
    }

    [Theory]
    [InlineData("DELETE /v1/holds/$hold")]
    [InlineData("RESP THROTTLE.RETURN LEASE $lease")]
    [InlineData("gRPC Return {'granted':$granted}")]
    public async Task Grant_OfARuleThatMovedToAnotherTeam_NeedsTheTokenOfThatTeam(string line)
    {
        await using var node = await ProtocolNode.StartAsync(askNeedsToken: true);
        var (call, _) = await node.PrepareAsync(line);
        await node.SendAsync("POST /v1/rules/a-paid/rename {'to':'b-moved'}");
        await node.SendAsync("POST /v1/rules/a-jobs/rename {'to':'b-jobs'}");

        Assert.Equal((403, 200), ((await node.SendAsync(call, "all:a")).Status, (await node.SendAsync(call, "all:b")).Status));
    }

    [Theory]
    [InlineData("b-moved", 403)]
    [InlineData("a-moved", 201)]
    public async Task NewRule_OnRestingBuckets_NeedsATokenForTheRuleThatHadThemLast(string name, int status)
    {
        await using var node = await ProtocolNode.StartAsync();
        await node.SendAsync("PUT /v1/rules/a-old {'match':{'team':'x'},'limit':{'algorithm':'credits','max':9}}");
        await node.SendAsync("PUT /v1/rules/a-wide {'match':{'team':'x'},'limit':{'algorithm':'unlimited'}}");
        await node.SendAsync($"POST /v1/rules/a-old/rename {{'to':'{name}'}}");
        await node.SendAsync($"DELETE /v1/rules/{name}");

        var answer = await node.SendAsync("PUT /v1/rules/a-old {'match':{'team':'x'},'limit':{'algorithm':'credits','max':9}}", "edit:a");

        Assert.Equal(status, answer.Status);
    }

    [Fact]
    public void Edit_OfARuleThatAppliesOnlyByName_ReachesNoRequestsAndGivesNoReach()
    {
        var named = RuleOf("a-named", "only-by-name: true, key: [ip]");
        RuleSet rules = new([RuleOf("everyone", "key: [ip]"), named]);

        Assert.Null(Token.FaultOfEdit(rules, named));
        Assert.NotNull(Token.FaultOfEdit(rules, named with { OnlyByName = false }));
    }

    [Theory]
    [InlineData("a-total", null, true)]
    [InlineData("total", null, false)]
    [InlineData("total", "total", true)]
    public void Queue_ThatCountsAgainstAnUncoveredRule_NeedsAnAdministratorFirst(string counted, string? before, bool isAllowed)
    {
        var queue = LimitBy.Queue("a-mail", 1, "1/s") with { Deliver = new() { CountsAgainst = before } };
        RuleSet rules = new([queue, RuleOf(counted, "only-by-name: true")]);

        Assert.Equal(isAllowed, Token.FaultOfEdit(rules, queue with { Deliver = new() { CountsAgainst = counted } }) is null);
    }

    private static Rule RuleOf(string id, string fields) => RuleFileReader.ReadRule($"{{ {fields}, limit: {{ algorithm: credits, max: 1 }} }}", id);
}
