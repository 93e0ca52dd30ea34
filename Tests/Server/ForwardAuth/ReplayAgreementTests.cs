using Throttle.Core.Rules;
using Throttle.Server.Replay;
using Throttle.Server.RuleFiles;
using Throttle.Tests.Server.Http;

namespace Throttle.Tests.Server.ForwardAuth;

/// <summary>One rule file refuses the same requests in forward auth and in the replay of their log.</summary>
public sealed class ReplayAgreementTests
{
    private static readonly string[] Targets =
    [
        "/Account/Login", "/account/login/", "/account/login;x", "/account%2Flogin", "/a/b/..;/../account/login", "/t/a/x", "/T/A/x?y", "/t/a%2Fb/x",
    ];

    private static readonly string[] Agents =
        ["Mozilla/5.0 (compatible; Googlebot/2.1; +http://www.google.com/bot.html)", "curl/8.0", "Safari"];

    [Theory]
    [InlineData("match: { path: /Account/Login, method: GET }, key: [ip]", 28)]
    [InlineData("match: { path: /Account/Login }, key: [path]", 28)]
    [InlineData("match: { path: '/t/{tenant}/**' }, key: [tenant]", 14)]
    [InlineData("match: { agent: '*Googlebot/*' }", 14)]
    [InlineData("key: [user-agent]", 42)]
    [InlineData("match: { referer: '**example.com/**' }", 46)]
    public async Task Requests_InALogAndThroughAProxy_GetTheSameRefusals(string fields, int refusals)
    {
        var rules = $$"""{ version: 1, rules: [{ id: rule, {{fields}}, limit: { algorithm: sliding-log, limit: 2, window: 1d } }] }""";
        await using var node = await TestNode.StartAsync(rules);
        using var folder = new TempFolder();
        var log = new List<string>();
        var refused = 0;

        foreach (var (method, target, agent) in from m in new[] { "HEAD", "GET" } from t in Targets from a in Agents select (m, t, a))
        {
            const string Referer = "https://www.example.com/a/b";
            log.Add($"127.0.0.1 - - [01/Jan/2026:00:00:00 +0000] \"{method} {target} HTTP/1.1\" 200 1 \"{Referer}\" \"{agent}\"");
            (string, string)[] headers =
                [("X-Forwarded-Method", method), ("X-Forwarded-Uri", target), ("User-Agent", agent), ("Referer", Referer)];
            using var answer = await node.SendAsync(HttpMethod.Get, "/v1/forward-auth", null, "", headers);
            refused += answer.IsSuccessStatusCode ? 0 : 1;
        }

        using var input = ReplayInput.Open(folder.Write("access.log", string.Join('\n', log)), () => Stream.Null);
        using var lines = ReplayLines.Read(input, new(new RequestForm()), null);
        var replayed = await TrafficReplay.RunAsync(new RuleSet(RuleFileReader.Read(rules)), lines);
        Assert.Equal((refusals, refusals), (refused, replayed.Refused));
        Assert.Empty(replayed.Warnings);
    }
}
