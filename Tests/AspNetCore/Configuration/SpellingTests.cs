using System.Text;
using Microsoft.Extensions.Configuration;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Hosting.Configuration;

namespace Throttle.Tests.AspNetCore.Configuration;

/// <summary>A configuration is read by the conventions of .NET.</summary>
public sealed class SpellingTests
{
    private const string Plain = """{ "id": "a", "limit": { "algorithm": "sliding-log", "limit": 5, "window": "1m" } }""";

    [Fact]
    public void Rule_InPascalCase_IsTheSame() => Assert.Equal(
        Read("""
            { "id": "a", "key": ["userId", "ip/24"], "on-error": "deny", "prefetch": "off", "match": { "path": { "not": "/A" }, "Window": "00:01:00", "Mode": "Off" },
              "limit": { "by": "plan", "default": { "algorithm": "gcra", "rate": "5/m", "burst": 2, "lockout": "15m" },
                         "Burst": { "algorithm": "leaky-bucket", "capacity": 2, "leak": "1/s", "adaptive": { "every": "2s", "settable": true } } } }
            """),
        Read("""
            { "Id": "a", "Key": ["userId", "Ip/24"], "OnError": "Deny", "Prefetch": "Off", "Match": { "Path": { "Not": "/A" }, "Window": "00:01:00", "Mode": "Off" },
              "Limit": { "By": "plan", "Default": { "Algorithm": "GCRA", "Rate": "5/00:01:00", "Burst": 2, "Lockout": "00:15:00" },
                         "Burst": { "Algorithm": "LeakyBucket", "Capacity": 2, "Leak": "1/s", "Adaptive": { "Every": "00:00:02", "Settable": "TRUE" } } } }
            """));

    [Fact]
    public void Environment_ReplacesValuesAndKeepsChosenNames()
    {
        var rule = Read(
            """
            { "id": "a", "key": ["ip", "user"], "on-error": "allow", "match": { "Path": "/a", "Window": "1" },
              "limit": { "by": "plan", "default": { "algorithm": "unlimited" }, "proPlus": { "algorithm": "token-bucket", "capacity": 9, "refill": "1/s" } } }
            """,
            "LIMIT__PROPLUS__CAPACITY=4", "ON_ERROR=DENY", "KEY=team", "MATCH__WINDOW=00:01:00", "MATCH__TENANT=Acme");

        Assert.Equal(new Plan("proPlus", new TokenBucketSpec(4, Rate.Parse("1/s"))), Assert.Single(rule.Plans!.All));
        Assert.Equal((OnError.Deny, "team"), (rule.OnError, Assert.Single(rule.Key).Attribute));
        Assert.Equal(["Path=/a", "tenant=Acme", "Window=00:01:00"], rule.Match.Select(condition => $"{condition.Attribute}={condition.Patterns[0]}"));
    }

    [Theory]
    [InlineData("00:01:00", 60_000)]
    [InlineData("0:00:00.25", 250)]
    [InlineData("1.00:00:00", 86_400_000)]
    public void Duration_AsATimeSpan_IsRead(string text, long milliseconds) =>
        Assert.Equal(new SlidingLogSpec(5, milliseconds * TimeSpan.TicksPerMillisecond), Read(Plain, $"LIMIT__WINDOW={text}").Limit);

    [Theory]
    [InlineData("5")]
    [InlineData("01:00")]
    [InlineData("24:00:00")]
    [InlineData("-00:01:00")]
    public void Duration_ThatIsAmbiguousOrNegative_IsAFault(string text) => Assert.Equal(
        "Throttle:Rules:0:limit:window", Assert.Single(Assert.Throws<InvalidRulesException>(() => Read(Plain, $"LIMIT__WINDOW={text}")).Faults).Path);

    [Fact]
    public void Field_InTwoSpellingsOfOneSource_IsAFault() => Assert.Throws<InvalidRulesException>(() => Read(Plain, "ON_ERROR=deny", "ONERROR=allow"));

    private static Rule Read(string rule, params string[] variables)
    {
        var prefix = $"T{Guid.NewGuid():N}_";
        var all = variables.Select(variable => $"{prefix}THROTTLE__RULES__0__{variable}".Split('=')).ToList();
        all.ForEach(variable => Environment.SetEnvironmentVariable(variable[0], variable[1]));
        using var configuration = new ConfigurationManager();
        configuration.AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes($$"""{ "Throttle": { "Rules": [{{rule}}] } }"""))).AddEnvironmentVariables(prefix);
        all.ForEach(variable => Environment.SetEnvironmentVariable(variable[0], null));
        return Assert.Single(ThrottleConfiguration.Read(configuration.GetSection("Throttle")).Rules);
    }
}
