using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Tests.Server.Protocols;

namespace Throttle.Tests.Server.Http;

/// <summary>The spellings of an override's key, and overrides that could never apply.</summary>
public sealed class OverrideKeyTests
{
    [Theory]
    [InlineData("email|lower", "*@Corp.Example", "*@corp.example", "Al@Corp.Example")]
    [InlineData("email|lower", "Kim@Example.com", "kim@example.com", "KIM@example.com")]
    [InlineData("name|trim", " Acme *", "Acme *", "  Acme Ltd")]
    [InlineData("name|lower", @"A\*B*", @"a\*b*", "A*Bc")]
    [InlineData("ip", "2001:0DB8:*", "2001:db8:*", "2001:0DB8::1")]
    [InlineData("ip/24", "10.1.2.3", "10.1.2.0/24", "10.1.2.9")]
    [InlineData("ip/64", "2001:db8::/64", "2001:db8::/64", "2001:db8::7")]
    [InlineData("ip/64", "64:ff9b::c000:201", "192.0.2.1", "64:ff9b::192.0.2.1")]
    [InlineData("tenant|lower user", "ACME|Kim*", "acme|Kim*", "Acme|Kimi")]
    [InlineData("tenant user|lower", "*ME|Kim", "*ME|kim", "ACME|KIM")]
    [InlineData("tenant|lower user", @"A\|B*", @"a\|b*", @"A\|Bc|x")]
    public async Task Override_InAnySpelling_AppliesAndCanBeRemoved(string parts, string given, string stored, string key)
    {
        var rules = RulesWith(parts);
        var rule = rules.Current.Rules[0];

        await rules.SetOverrideAsync(Block(given));

        Assert.Equal(stored, rules.Overrides.Find(rule, rule.NormalizeKey(key), 0)?.Override?.Key);
        Assert.Equal(stored, (await rules.RemoveOverrideAsync("r", given))?.Key);
    }

    [Theory]
    [InlineData("tenant user", "acme")]
    [InlineData("tenant user", "a|b|*")]
    [InlineData("ip", "10.0.0.0/8")]
    [InlineData("ip/24", "10.0.0.0/8")]
    [InlineData("ip/64", "64:ff9b::/64")]
    [InlineData("ip/64", "64:ff9b:1::/64")]
    [InlineData("ip/24,64", "2001:0:4136:e378::/64")]
    public async Task Override_ThatFitsNoKey_IsRefused(string parts, string key)
    {
        var refused = await Assert.ThrowsAsync<InvalidRulesException>(async () => await RulesWith(parts).SetOverrideAsync(Block(key)));

        Assert.Equal("key", Assert.Single(refused.Faults).Path);
    }

    [Fact]
    public async Task Override_StoredWithoutNormalization_CanBeRemoved()
    {
        var rules = RulesWith("email|lower");
        rules.Overrides.Set(Block("*@Corp"));
        await rules.SetOverrideAsync(Block("*@Corp"));

        await rules.RemoveOverrideAsync("r", "*@Corp");

        Assert.Equal("*@corp", Assert.Single(rules.Overrides.All()).Key);
    }

    [Fact]
    public async Task Override_OverHttp_MustEndInTheFuture()
    {
        await using var node = await ProtocolNode.StartAsync();

        Assert.Equal("until", (await node.SendAsync("PUT /v1/overrides/a-paid/K* {'limit':{'algorithm':'block'},'until':'2026-01-01T00:00:00Z'}"))["field"]);
        Assert.Equal(200, (await node.SendAsync("PUT /v1/overrides/a-paid/K* {'limit':{'algorithm':'block'},'until':'2026-01-01T00:00:01Z'}")).Status);
        Assert.Equal("k*", (await node.SendAsync("GET /v1/overrides/a-paid/K*"))["key"]);
        Assert.Equal("True", (await node.SendAsync("DELETE /v1/overrides/a-paid/K*"))["removed"]);
    }

    private static LocalRules RulesWith(string parts) => new([LimitBy.TokenBucket("r", 1, "1/s") with { Key = [.. parts.Split(' ').Select(KeyPart.FromString)] }]);

    private static KeyOverride Block(string key) => new("r", key, new BlockSpec(), EditNote.Program);
}
