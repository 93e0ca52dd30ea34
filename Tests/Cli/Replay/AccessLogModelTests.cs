using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Throttle.Tests.Cli.Replay;

/// <summary>Replays a generated access log with the flaws of real ones, and compares every answer with a model that shares no code with the engine.</summary>
public sealed class AccessLogModelTests
{
    private const string Rules = """
        version: 1
        rules:
          - id: per-ip
            key: [ip]
            limit: { algorithm: token-bucket, capacity: 20, refill: 1/s }
          - id: bytes-per-ip
            key: [ip]
            cost: bytes
            mode: shadow
            limit: { algorithm: token-bucket, capacity: 20000000, refill: 100000/s }
          - id: presentations
            match: { path: /presentations/**, method: GET }
            key: [ip]
            limit: { algorithm: fixed-window, limit: 30, window: 1m }
        """;

    private static readonly DateTimeOffset Start = new(2026, 5, 17, 10, 5, 0, TimeSpan.Zero);

    [Fact]
    public async Task Replay_UnsortedLogOfSeveralDays_AnswersAsTheModel()
    {
        using var folder = new TempFolder();
        var hits = CreateHits();
        var lines = hits.Select(hit => hit.Line).ToArray();
        lines[5000] = lines[5000][..^3];
        var visitors = hits.DistinctBy(hit => hit.Ip).ToDictionary(hit => hit.Ip, _ => new Visitor());
        var verdicts = hits.OrderBy(hit => hit.Second).Select(hit => visitors[hit.Ip].Decide(hit)).ToArray();

        var run = await CommandRun.RunAsync(
            "replay", "--rules", folder.Write("rules.yaml", Rules), folder.Write("access.log", string.Join('\n', lines)), "--out", folder.PathOf("out"));

        Assert.Equal(verdicts.Select(v => v.IsAllowed), File.ReadLines(folder.PathOf("out")).Select(line => JsonElement.Parse(line).GetProperty("allowed").GetBoolean()));
        Assert.All(run.Output.Split('\n'), line => Assert.True(line.Length <= 80, $"'{line}' is wider than 80 columns."));
        Shows($"10,000 of 10,000 lines replayed");
        Shows($"{verdicts[0].Hit.Time:yyyy-MM-dd HH:mm:ss} to {verdicts[^1].Hit.Time:yyyy-MM-dd HH:mm:ss} UTC");
        Shows($"10,000 requests: {Count(v => v.IsAllowed):N0} allowed, {Count(v => !v.IsAllowed):N0} refused");
        var latest = 0;
        Shows($"{hits.Count(hit => hit.Second < (latest = Math.Max(latest, hit.Second))):N0} out of order, sorted");
        Shows($"1 cut off after the request, which counts");
        Shows($"line 8001: the path is '/presentations/%09a', which holds a control");
        Shows($@"\n +per-ip +{Count(v => v.HasToken):N0} +{Count(v => !v.HasToken):N0} +0 +{Count(v => v.IsAllowed):N0} ");
        var bytes = verdicts.Where(v => v.HasBytes).Sum(v => v.Hit.Bytes);
        Shows($@"\n +bytes-per-ip +{Count(v => v.HasBytes):N0} +0 +{Count(v => !v.HasBytes):N0} +{bytes:N0} ");
        Shows($@"\n +presentations +{Count(v => v.Hit.IsPresentation && v.FitsWindow):N0} +{Count(v => !v.FitsWindow):N0} +0 +{Count(v => v.Hit.IsPresentation && v.IsAllowed):N0} ");
        var worst = verdicts.Where(v => !v.FitsWindow).CountBy(v => v.Hit.Ip).MaxBy(pair => pair.Value);
        Shows($@"\n +{worst.Key} +presentations +{worst.Value:N0} ");

        void Shows(FormattableString pattern) => Assert.True(Regex.IsMatch(run.Output, FormattableString.Invariant(pattern)), $"The report lacks '{pattern}':\n{run.Output}");

        int Count(Func<Verdict, bool> isOfKind)
        {
            Assert.Contains(verdicts, verdict => isOfKind(verdict));
            return verdicts.Count(isOfKind);
        }
    }

    /// <summary>One shuffled minute of each hour, in which one visitor is busy. Only the even ones read presentations.</summary>
    private static Hit[] CreateHits()
    {
        var random = new Random(1);
        return [.. Enumerable.Range(0, 10_000).Select(line =>
        {
            var hour = line / 200;
            var visitor = random.Next(2) == 0 ? hour % 6 : random.Next(250);
            var path = line == 8000 ? "/presentations/%09a" : visitor % 2 == 0 ? $"/presentations/{line}.png" : $"/blog?page={line}";
            var bytes = random.Next(200) == 0 ? random.Next(10_000_000, 30_000_000) : random.Next(1, 50_000);
            return new Hit((hour * 3600) + random.Next(60), $"192.0.2.{visitor}", random.Next(20) == 0 ? "HEAD" : "GET", path, bytes);
        })];
    }

    private sealed record Hit(int Second, string Ip, string Method, string Path, long Bytes)
    {
        public DateTimeOffset Time => Start.AddSeconds(Second);

        public bool IsPresentation => Method is "GET" or "HEAD" && Path.StartsWith("/presentations/", StringComparison.Ordinal);

        public string Line => string.Create(CultureInfo.InvariantCulture, $"{Ip} - - [{Time:dd/MMM/yyyy:HH:mm:ss} +0000] \"{Method} {Path} HTTP/1.1\" 200 {Bytes} \"-\" \"curl/8\"");
    }

    private sealed record Verdict(Hit Hit, bool HasToken, bool HasBytes, bool FitsWindow)
    {
        public bool IsAllowed => HasToken && FitsWindow;
    }

    /// <summary>The three buckets of one address. A refused request is charged only to the shadow rule.</summary>
    private sealed class Visitor
    {
        private long _second;
        private long _tokens = 20;
        private long _bytes = 20_000_000;
        private int _inWindow;

        public Verdict Decide(Hit hit)
        {
            _tokens = Math.Min(20, _tokens + hit.Second - _second);
            _bytes = Math.Min(20_000_000, _bytes + ((hit.Second - _second) * 100_000));
            _inWindow = hit.Second / 60 == _second / 60 ? _inWindow : 0;
            _second = hit.Second;

            var verdict = new Verdict(hit, _tokens > 0, _bytes >= hit.Bytes, !hit.IsPresentation || _inWindow < 30);
            _bytes -= verdict.HasBytes ? hit.Bytes : 0;
            if (verdict.IsAllowed)
            {
                _tokens--;
                _inWindow += hit.IsPresentation ? 1 : 0;
            }

            return verdict;
        }
    }
}
