using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Rules;

namespace Throttle.Tests.Core.Rules;

/// <summary>The conversion <c>|hash</c>, and the schemes of credentials. The expected hashes come from sha256sum.</summary>
public sealed class KeyHashTests
{
    private const string Secret = "T0ken";
    private const string Hash = "sha256:e78650d4a8f07cbc9f12b14a24e63c29";

    [Theory]
    [InlineData("k|hash", Secret, Hash)]
    [InlineData("k|hash", "Bearer T0ken", Hash)]
    [InlineData("k|hash", "bEARER \t T0ken", Hash)]
    [InlineData("k|hash|trim", " bearer\tT0ken ", Hash)]
    [InlineData("k|hash", "Ärger😀", "sha256:43730aed24da87d1c67d09d8391287af")]
    [InlineData("k|hash", "BASIC  QQ==", "sha256:db83e4ebfd70568fed47676fe1579671")]
    [InlineData("k|hash", "", "")]
    [InlineData("k|hash", "Bearer ", "")]
    public void Value_InARequestOrNamed_MakesOneKey(string part, string value, string key)
    {
        var rule = RuleOf(part);

        Assert.Equal(key, rule.KeyOf([(rule.Key[0].Attribute, value)]));
        Assert.Equal(key, rule.NormalizeKey(value));
        Assert.Equal(key, rule.NormalizeKey(key));
    }

    [Theory]
    [InlineData("authorization", "bearer T", "Bearer T")]
    [InlineData("Authorization", "BEARER \t T", "Bearer T")]
    [InlineData("authorization", "basic\tT", "Basic T")]
    [InlineData("authorization|lower", "bearer  t", "bearer t")]
    [InlineData("authorization", "bearerT", "bearerT")]
    [InlineData("authorization", "bearer", "bearer")]
    [InlineData("authorization", "digest  T", "digest  T")]
    [InlineData("user", "bearer  T", "bearer  T")]
    public void Scheme_WithoutAHash_HasOneSpellingInRequestsAndStaysInNamedKeys(string part, string value, string key)
    {
        var rule = RuleOf(part);

        Assert.Equal(key, new RuleSet([rule]).Explain([(rule.Key[0].Attribute, value)])[0].Key);
        Assert.Equal(value, rule.NormalizeKey(value));
    }

    [Fact]
    public void Hash_WrittenFirst_ComesLast()
    {
        var rule = RuleOf("ip/24|hash|lower|trim");

        Assert.Equal("ip/24|trim|lower|hash", rule.Key[0].ToString());
        Assert.Equal(RuleOf("k|hash").NormalizeKey("192.0.2.0/24"), rule.KeyOf([("ip", " 192.0.2.7")]));
    }

    [Fact]
    public void KeyOf_LongValue_HashesAllOfIt() => Assert.Equal(
        "sha256:c4a700f85b7e9e5cdbdc51170409ee2a", RuleOf("k|hash").KeyOf(new Attributes("k", new('a', 2_000)).BoundInKeys()));

    [Fact]
    public void KeyOf_DifferentValues_AreDifferentKeys()
    {
        string[] values = [Secret, Hash, "BearerT0ken", "Bearer Bearer T0ken", "a\uD800", "a\uD801", "a\uDC00", "a\uFFFD"];

        Assert.Distinct(values.Select(value => RuleOf("k|hash").KeyOf([("k", value)])));
    }

    [Fact]
    public void NormalizeKey_WrongNumberOfValues_KeepsNoSecret()
    {
        var rule = RuleOf("k|hash", "path");

        Assert.Equal($"{Hash}|/a", rule.NormalizeKey($"{Secret}|/a"));
        Assert.Equal(Hash, rule.NormalizeKey(Secret));
        Assert.Equal($"{Hash}||{Hash}", rule.NormalizeKey($"{Secret}||{Hash}"));
    }

    [Fact]
    public async Task ListedHash_SentAsAnAttribute_SpendsNothingOfTheCustomer()
    {
        await using var throttle = new LocalThrottle([LimitBy.SlidingLog("r", 5, "1d", "k|hash")]);

        await throttle.AcquireAsync([("k", Secret)]);
        await throttle.AcquireAsync([("k", Hash)]);
        await throttle.AcquireAsync(new ThrottleRequest([("k", Hash)]) { Rule = "r" });
        var missing = await throttle.AcquireAsync(new ThrottleRequest([]) { Rule = "r" });

        Assert.Equal(4, (await throttle.InspectAsync("r", Secret))?.Limiter.Remaining);
        Assert.Equal(4, (await throttle.InspectAsync("r", Hash))?.Limiter.Remaining);
        Assert.Equal("", missing.Single.Key);
    }

    [Theory]
    [InlineData(null)]
    [InlineData(Secret)]
    [InlineData(Hash)]
    public async Task Overflow_AndItsRefund_ReachTheSameHash(string? key)
    {
        var quota = LimitBy.SlidingLog("r", 1, "1d", "k|hash") with { Overflow = "wallet" };
        await using var throttle = new LocalThrottle([quota, LimitBy.Credits("wallet", 10, 10, "k|hash")]);
        var request = key is null ? new ThrottleRequest([("k", Secret)]) : new([]) { Rule = "r", Key = key };
        await throttle.AcquireAsync(request);

        var paid = await throttle.AcquireAsync(request);
        Assert.Equal(9, (await throttle.InspectAsync("wallet", Hash))?.Limiter.Remaining);

        await throttle.ReturnAsync(paid);
        Assert.Equal(10, (await throttle.InspectAsync("wallet", Hash))?.Limiter.Remaining);
    }

    [Theory]
    [InlineData("k|hash", Secret, Hash)]
    [InlineData("k|hash", "*", "*")]
    [InlineData("k|hash path", "Bearer T0ken|*", Hash + "|*")]
    [InlineData("k|hash path", Hash + "|/a*", Hash + "|/a*")]
    [InlineData("k|hash path", "*.png", "*.png")]
    [InlineData("tenant k|hash", "*|T0ken", "*|" + Hash)]
    [InlineData("tenant k|hash", "acme|*", "acme|*")]
    [InlineData("authorization", "bearer  test_*", "bearer  test_*")]
    public void Override_OfWholeValues_IsStoredWithTheirHashes(string parts, string given, string stored)
    {
        var rules = new RuleSet([RuleOf(parts.Split(' '))]);

        Assert.Equal(stored, OverrideOf(given).CheckedFor(rules).Key);
        Assert.Equal(stored, OverrideOf(stored).CheckedFor(rules).Key);
    }

    [Theory]
    [InlineData("k|hash", "T0ken*")]
    [InlineData("k|hash", "*T0ken")]
    [InlineData("k|hash", "T0ken*x")]
    [InlineData("k|hash", "sha256:a*")]
    [InlineData("tenant k|hash", "acme|T0ken*")]
    [InlineData("k|hash path", "*T0ken|/a")]
    [InlineData("k|hash path", "T0ken|a|b*")]
    [InlineData("k|hash path", Secret)]
    public void Override_ThatCannotMatch_IsRefusedWithoutTheSecret(string parts, string given)
    {
        var rules = new RuleSet([RuleOf(parts.Split(' '))]);

        var fault = Assert.Single(Assert.Throws<InvalidRulesException>(() => OverrideOf(given).CheckedFor(rules)).Faults);

        Assert.Equal("key", fault.Path);
        Assert.DoesNotContain(Secret, fault.Message, StringComparison.Ordinal);
        ApprovedMessages.Expect(given, fault.Message);
    }

    [Theory]
    [InlineData("k|hash", "k|hash", true)]
    [InlineData("k", "k|hash", true)]
    [InlineData("k|hash", "tenant", true)]
    [InlineData("k|hash", "k", false)]
    [InlineData("k|hash", "k|lower|hash", false)]
    public void CountsAgainst_AHashedAttribute_NeedsTheSamePart(string ofQueue, string ofOther, bool isValid)
    {
        var queue = LimitBy.Queue("mail", 1, "1/s", "tenant", ofQueue) with { Deliver = new() { CountsAgainst = "r" } };

        var faults = RuleValidator.Validate([queue, RuleOf(ofOther)]);

        Assert.Equal(isValid ? [] : ["rules[0].deliver.counts-against"], faults.Select(fault => fault.Path));
    }

    [Fact]
    public async Task UnmatchedRequest_IsReportedWithoutItsSecrets()
    {
        var reports = new List<string>();
        var rule = RuleOf("k|hash") with { Match = [new("k", ["live-*"])] };
        var options = new LocalThrottleOptions { Unmatched = UnmatchedRequests.Refuse, OnUnmatched = reports.Add };
        await using var throttle = new LocalThrottle([rule], options);

        await throttle.AcquireAsync([("k", Secret), ("Cookie", $"id={Secret}"), ("user", "ann")]);

        Assert.DoesNotContain(Secret, Assert.Single(reports), StringComparison.Ordinal);
        ApprovedMessages.Expect("unmatched", reports[0]);
    }

    [Theory]
    [InlineData("authorization proxy-authorization cookie x-api-key api-key apikey api_key x-goog-api-key x-auth-token token", true)]
    [InlineData("api-key-id tokens token-count input-token has-api-key user key cookie-consent x-api-key|hash", false)]
    public void Warning_SuggestsTheHash_OnlyForSecrets(string parts, bool isWarned) =>
        Assert.All(parts.Split(' '), part => Assert.Equal(isWarned, SecretNames.Warnings(RuleOf(part)).Any()));

    [Fact]
    public void Warning_NamesTheEditAndItsEffect() =>
        ApprovedMessages.Expect("secret", Assert.Single(RuleWarnings.MistakesOf(RuleOf("x-api-key|trim"))));

    private static Rule RuleOf(params string[] parts) => SomeRules.Rule("r") with { Key = [.. parts.Select(KeyPart.FromString)] };

    private static KeyOverride OverrideOf(string key) => new("r", key, new BlockSpec(), EditNote.Program);
}
