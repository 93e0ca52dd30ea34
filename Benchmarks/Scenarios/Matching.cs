using System.Globalization;
using Microsoft.AspNetCore.Http;
using Throttle.AspNetCore.Requests;
using Throttle.Benchmarks.Measuring;
using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.Benchmarks.Scenarios;

/// <summary>Measures how long it takes to find the only matching rule among 10 and among 10,000 that differ in one condition.</summary>
/// <remarks>It also measures a long list of networks, and the cost of other spellings.</remarks>
internal static class Matching
{
    private const string Few = "10 rules";

    public static async Task RunAsync(Session session)
    {
        var table = new Comparison(session, "Rules differ in", Few);
        await CompareAsync("an exact attribute", i => new("tenant", $"tenant-{i}"), i => ("tenant", $"tenant-{i}"));
        await CompareAsync("a prefix", i => new("path", $"/service-{i:D5}/**"), i => ("path", $"/service-{i:D5}/orders/7"));
        await CompareAsync("the end of a glob", i => new("path", $"/*/items/e-{i}"), i => ("path", $"/shop/items/e-{i}"));
        await CompareAsync("the end of a text", i => new("file", $"*-{i}.js"), i => ("file", $"a-{i}.js"));
        await CompareAsync("the middle of a text", i => new("agent", $"*bot-{i:D5}*"), i => ("agent", $"Mozilla/5.0 (compatible; bot-{i:D5}; +http://example.com)"));
        await CompareAsync("a CIDR block", i => new("ip", $"10.{i / 256}.{i % 256}.0/24"), i => ("ip", $"10.{i / 256}.{i % 256}.9"));
        await new Comparison(session, "One rule", "10 networks").AddAsync("an address outside its list", [Networks(10_000), Networks(10)]);
        var spellings = new Comparison(session, "The middleware reads and matches", "exact");
        foreach (var path in (string[])["/api/orders", "/API/Orders/"])
        {
            await spellings.AddAsync(path, [Request("all spellings", path, isExact: false), Request("exact", path, isExact: true)]);
        }

        Task CompareAsync(string what, Func<int, Condition> condition, Func<int, (string, string)> attribute) =>
            table.AddAsync(what, [Match("10,000 rules", 10_000, condition, attribute), Match(Few, 10, condition, attribute)]);
    }

    private static Contender Networks(int count)
    {
        var list = new Condition("ip", [.. Enumerable.Range(0, count).Select(i => $"10.{i / 256}.{i % 256}.0/24")]);
        var set = new RuleSet([LimitBy.TokenBucket("others", 10, "1/s") with { Match = [list with { Kind = ConditionKind.Not }] }]);
        var request = new Attributes("ip", "192.0.2.1");
        return Loops.OnOneThread(string.Create(CultureInfo.InvariantCulture, $"{count:N0} networks"), () =>
        {
            var matches = new MatchBuffer(stackalloc int[16]);
            set.Match(request, ref matches);
            return matches.Count == 1;
        });
    }

    private static Contender Request(string name, string path, bool isExact)
    {
        var set = new RuleSet([LimitBy.TokenBucket("api", 10, "1/s", "ip") with { Match = [new("path", "/api/**")] }]);
        var options = new ThrottleMiddlewareOptions { ExactSpellings = isExact };
        var context = new DefaultHttpContext { Request = { Method = "GET", Path = path, Host = new("shop.example") } };
        return Loops.OnOneThread(name, () =>
        {
            var matches = new MatchBuffer(stackalloc int[16]);
            set.Match(RequestAttributes.Of(context, options), ref matches);
            return matches.Count == 1;
        });
    }

    private static Contender Match(string name, int count, Func<int, Condition> condition, Func<int, (string, string)> attribute)
    {
        var set = new RuleSet(Enumerable.Range(0, count).Select(i =>
            LimitBy.TokenBucket(string.Create(CultureInfo.InvariantCulture, $"rule-{i}"), 10, "1/s", "user") with { Match = [condition(i)] }));

        // Both sides match the same requests. Only the number of rules differs.
        var requests = Enumerable.Range(0, 10).Select(i => new Attributes([("user", "42"), attribute(i)])).ToArray();
        var next = 0;
        return Loops.OnOneThread(name, () =>
        {
            var matches = new MatchBuffer(stackalloc int[16]);
            set.Match(requests[next = (next + 1) % requests.Length], ref matches);
            return matches.Count == 1;
        });
    }
}
