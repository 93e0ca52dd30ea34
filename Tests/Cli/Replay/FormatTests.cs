using System.Globalization;
using System.Text;
using Throttle.Server.Replay;

namespace Throttle.Tests.Cli.Replay;

public sealed class FormatTests : IDisposable
{
    private const string Rules = """
        version: 1
        rules:
          - id: r
            key: [ip]
            limit: { algorithm: token-bucket, capacity: 2, refill: 1/s }
        """;

    private static readonly ReplayFormats Formats = new(new RequestForm());

    private readonly TempFolder _folder = new();

    /// <summary>Format, line, instant and attributes.</summary>
    public static TheoryData<string, string, string, string> Lines
    {
        get
        {
            var rows = new TheoryData<string, string, string, string>();
            var path = Path.Combine(Repository.Root, "Tests", "Cli", "Replay", "formats.tsv");
            foreach (var cells in File.ReadLines(path).Where(line => line[0] != '#').Skip(1).Select(line => line.Split('\t')))
            {
                rows.Add(cells[0], cells[1], cells[2], cells[3]);
            }

            return rows;
        }
    }

    public static TheoryData<string, string, string> Requests => RequestTable.Rows(seesApplication: false);

    public void Dispose() => _folder.Dispose();

    [Theory]
    [MemberData(nameof(Lines))]
    public void Read_ProvidersLine_GivesItsInstantAndAttributes(string name, string line, string at, string attributes)
    {
        var isPattern = name.Contains('$', StringComparison.Ordinal);
        var format = isPattern ? PatternFormat.Parse(name, Formats.Form) : Formats.Find(name)!;
        var bytes = Encoding.UTF8.GetBytes(line);

        Assert.True(format.TryReadInstant(bytes, out var instant, out var fault), fault);
        var entry = format.Read(bytes);

        Assert.Equal(DateTimeOffset.Parse(at, CultureInfo.InvariantCulture).UtcTicks, instant);
        Assert.Equal(instant, entry.At);
        Assert.Equal(
            attributes.Split(' ').Order(StringComparer.Ordinal),
            entry.Request.Attributes.Select(pair => $"{pair.Name}={pair.Value.Replace(' ', '_')}").Order(StringComparer.Ordinal));
        Assert.Equal(line.EndsWith("cut o", StringComparison.Ordinal), entry.IsCutOff);
    }

    [Theory]
    [MemberData(nameof(Lines))]
    public void Guess_ProvidersLine_FindsItsFormat(string name, string line, string at, string attributes)
    {
        _ = (at, attributes);
        if (!name.Contains('$', StringComparison.Ordinal))
        {
            Assert.Equal(name, Formats.Guess(Encoding.UTF8.GetBytes(line))?.Name);
        }
    }

    /// <summary>These logs of nginx resemble that of APISIX, whose format would put their values into the wrong attributes.</summary>
    [Theory]
    [InlineData("200 12 \"-\" \"curl/8\" \"203.0.113.5\"")]
    [InlineData("200 12 0.004 \"-\" \"curl/8\" \"203.0.113.5\"")]
    public void Guess_OtherLogWithTheHostAfterTheTime_FindsNoFormat(string end)
    {
        var line = $"10.0.0.9 - - [01/Mar/2026:08:00:00 +0000] shop.example \"GET /a HTTP/1.1\" {end}";

        Assert.Null(Formats.Guess(Encoding.UTF8.GetBytes(line)));
    }

    [Theory]
    [InlineData("$msec $host$request_uri")]
    [InlineData("$msec $pid$status")]
    [InlineData("$msec $remote_addr$pid")]
    [InlineData("$msec $pid$pipe$http_x_api_key")]
    [InlineData("$msec $pid$proxy_add_x_forwarded_for")]
    public void Pattern_InWhichAUsedVariableTouchesAnother_IsRefused(string pattern) =>
        Assert.Throws<FormatException>(() => PatternFormat.Parse(pattern, Formats.Form));

    /// <summary>A request that forward auth answers with 400 reaches no rule. A client without an address stays unknown.</summary>
    [Theory]
    [MemberData(nameof(Requests))]
    public void Attribute_HoweverItIsWritten_IsInTheNormalFormOfEveryFront(string part, string written, string expected)
    {
        var format = PatternFormat.Parse("$msec\t$remote_addr\t$host\t$request_method\t$request_uri", Formats.Form);
        var (ip, host, method, path) = part switch
        {
            "ip" => (written, "-", "-", "-"),
            "host" => ("-", written, "-", "-"),
            "method" => ("-", "-", written, "-"),
            _ => ("-", "-", "-", written),
        };
        var line = Encoding.UTF8.GetBytes($"1\t{ip}\t{host}\t{method}\t{path.Replace("\\", "\\\\", StringComparison.Ordinal)}");

        var isRead = format.TryReadInstant(line, out _, out var fault);

        if (expected == RequestTable.Refused || (expected == "127.0.0.1" && part == "ip"))
        {
            var read = isRead ? format.Read(line) : default;
            Assert.True(!isRead || read.PathFault is not null || read.Request.Attributes.Find(part) is null or "unknown", part);
            return;
        }

        Assert.True(isRead, fault);
        Assert.Null(format.Read(line).PathFault);
        Assert.Equal(expected, format.Read(line).Request.Attributes.Find(part) ?? "");
    }

    [Theory]
    [InlineData("plain")]
    [InlineData("$remote_addr \"$request\"")]
    [InlineData("$remote_addr$time_local")]
    [InlineData("$time_local $")]
    [InlineData("${time_local $status")]
    public async Task Format_ThatIsNone_IsAFault(string format)
    {
        var run = await RunAsync("", "--format", format);

        Assert.Equal(1, run.ExitCode);
        ApprovedMessages.Expect(format, run.Error);
    }

    [Fact]
    public async Task Replay_FieldsByName_AreReadFromAnyJson()
    {
        var run = await RunAsync(
            """
            {"ts":1772352000.25,"request":{"client":"192.0.2.1:80","url":"/%61?b","headers":{"User-Agent":["curl"]}},"a.b":1}
            {"ts":"2026-03-01T08:00:01Z","request":{"client":"192.0.2.1"}}
            {"ts":1772352000251,"request":{"client":"192.0.2.1"}}
            {"request":{"client":"192.0.2.1"}}
            """,
            "--at", "ts", "--attribute", "ip=request.client", "-a", "path=request.url", "-a", "agent=request.headers.User-Agent");

        Assert.True(run.ExitCode == 0, run.Error);
        Assert.Contains("3 requests: 2 allowed, 1 refused", run.Output, StringComparison.Ordinal);
        Assert.Contains("  line 4: no time in ts", run.Output, StringComparison.Ordinal);
        Assert.Matches("192\\.0\\.2\\.1 +r +1", run.Output);
    }

    [Theory]
    [InlineData("-a ip=x")]
    [InlineData("--at t -a ip")]
    [InlineData("--at t --format combined")]
    [InlineData("--encoded-slash x")]
    [InlineData("--path-case x")]
    public async Task Options_ThatDoNotFit_AreAFault(string options)
    {
        var run = await RunAsync("", options.Split(' '));

        Assert.Equal(1, run.ExitCode);
        ApprovedMessages.Expect(options, run.Error);
    }

    [Theory]
    [InlineData("/LOGIN/", "0 without", "--path-case", "ignore", "--last-slash", "ignore")]
    [InlineData("/LOGIN/", "1 without", "--path-case", "ignore", "--last-slash", "keep")]
    [InlineData("/LOGIN/", "0 without")]
    [InlineData("/LOGIN", "1 without", "--path-case", "keep")]
    [InlineData("/login;x", "1 without", "--spellings", "exact")]
    [InlineData("/x%2Flogin", "0 without", "--encoded-slash", "split")]
    [InlineData("/x%2Flogin", "1 without", "--encoded-slash", "keep")]
    public async Task Replay_AsTheApplicationReadsPaths_MatchesItsRules(string path, string unmatched, params string[] options)
    {
        var rules = Rules.Replace("key: [ip]", "match: { path: [/login, /x/login] }\n    key: [ip]", StringComparison.Ordinal);

        var run = await RunAsync(rules, $"192.0.2.1 - - [17/May/2015:10:05:03 +0000] \"GET {path} HTTP/1.1\" 200 5", options);

        Assert.True(run.ExitCode == 0, run.Error);
        Assert.Equal(unmatched.StartsWith('1'), run.Output.Contains("1 without a matching rule", StringComparison.Ordinal));
    }

    private Task<CommandRun> RunAsync(string input, params string[] options) => RunAsync(Rules, input, options);

    private Task<CommandRun> RunAsync(string rules, string input, string[] options) =>
        CommandRun.RunAsync(["replay", "--rules", _folder.Write("rules.yaml", rules), _folder.Write("input.log", input), .. options]);
}
