using Throttle.Server.Replay;

namespace Throttle.Tests.Cli.Replay;

/// <summary>Logs whose lines depend on a header or stand in an envelope, and replays that test nothing.</summary>
public sealed class WholeLogTests
{
    private const string Login = "match: { path: /a, method: GET }, key: [ip]";
    private const string Common = """192.0.2.7 - - [04/Mar/2026:08:00:01 +0000] "GET /a HTTP/1.1" 200 5""";
    private const string Caddy = """{"level":"info","ts":1772611201,"logger":"http.log.access","request":{"remote_ip":"192.0.2.7","method":"GET","uri":"/a"}}""";

    /// <summary>The head is written once, and the request twice.</summary>
    [Theory]
    [InlineData("#Software: IIS\r\n#Fields: date time s-ip cs-method cs-uri-stem c-ip\r\n", "2026-03-04 08:00:01 10.0.0.5 GET /a 192.0.2.7\r\n")]
    [InlineData("#Fields: date time c-ip cs-method cs-uri-stem cs(User-Agent)\n", "2026-03-04\t08:00:01\t192.0.2.7\tGET\t/%2561\tan%20agent\n")]
    [InlineData("#Fields: date time c-ip cs-method cs-uri cs(User-Agent)\n", "2026-03-04 08:00:01 192.0.2.7 GET /a?b \"an agent\"\n")]
    [InlineData("timestamp,ip,method,path,sort\r", "2026-03-04T08:00:01Z,192.0.2.7,GET,/a,date\r")]
    [InlineData("sep=;\nTime;Date;Client IP;Request;Note;\n;;;;;\n", "8:00:01;04.03.2026; 192.0.2.7 ;\"GET /a HTTP/1.1\";\"a;\"\"b\n\n#c\"\n")]
    [InlineData("", "\uFEFFts\tremote_addr\tverb\tURL\n1772611201000\t192.0.2.7\tget\thttp://shop.example/a\n")]
    [InlineData("when|who|method|path\n", "2026-03-04 08:00:01|192.0.2.7|GET|/a\n", "--at", "when", "-a", "ip=who")]
    [InlineData("", $"{Common}\r")]
    [InlineData("", $"web-1  | {Common}\n")]
    [InlineData("", $"web-1  | {Common}\n", "--format", "combined")]
    [InlineData("", $"2026-03-04T08:00:09.5Z stdout F {Common}\n")]
    [InlineData("", $"[pod/web/nginx] 2026-03-04T08:00:09.5Z {Caddy}\n")]
    [InlineData("", $"Mar  4 08:00:09 edge nginx[7]: {Common}\n")]
    [InlineData("", """{"log":"192.0.2.7 - - [04/Mar/2026:08:00:01 +0000] \"GET /a HTTP/1.1\" 200 5\n","time":"2026-03-04T08:00:09Z"}""" + "\n")]
    [InlineData("""{"level":"info","ts":1,"msg":"starting"}""" + "\n", Caddy + "\n" + """{"ts":2,"logger":"http.log.error","request":{"uri":"/a"}}""" + "\n")]
    public async Task Log_OfTwoEqualRequests_HasOneRefused(string head, string request, params string[] options)
    {
        var run = await RunAsync(Login, head + request + request, options);

        Assert.True(run.ExitCode == 0, run.Output + run.Error);
        Assert.Contains("2026-03-04 08:00:01 to 2026-03-04 08:00:01 UTC\n2 requests: 1 allowed, 1 refused", run.Output, StringComparison.Ordinal);
        Assert.Matches(@"192\.0\.2\.7 +r +1", run.Output);
    }

    [Fact]
    public async Task W3c_WhoseColumnsChange_ReadsEachRowByItsOwnHeader()
    {
        var run = await RunAsync("key: [ip]", "#Fields: date time c-ip s-ip\n2026-03-04 08:00:09 192.0.2.7 10.0.0.1\n#Fields: time date s-ip c-ip\n08:00:01 2026-03-04 10.0.0.2 192.0.2.7");

        Assert.Contains("2 requests: 1 allowed, 1 refused", run.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("key: [customer]", Common, "warning: Rule 'r' was not tested: no line has 'customer'.\n")]
    [InlineData("key: [ip, agent]", Common, "warning: Rule 'r' was not tested: no line has 'agent'.\n")]
    [InlineData("key: [ip], cost: byte", Common, "warning: Rule 'r' was not tested: no line has 'byte'. Did you mean 'bytes'?")]
    [InlineData("match: { plan: { not: pro } }", Common, "warning: Rule 'r' was not tested: no line has 'plan'.")]
    [InlineData("key: [ip]", Caddy, "warning: No line has a value in the field 'usr'.", "--format", "caddy", "-a", "user=usr")]
    [InlineData("key: [ip]", "time,ip\n46095.33,192.0.2.7", "warning: The times look like a spreadsheet's")]
    [InlineData("key: [ip]", "", "0 of 0 lines")]
    [InlineData("key: [ip]", "time,ip", "0 of 1 line")]
    public async Task Replay_ThatTestsNothing_SaysSoFirstAndFails(string fields, string log, string start, params string[] options)
    {
        var run = await RunAsync(fields, log, options);

        Assert.Equal(1, run.ExitCode);
        Assert.StartsWith(start, run.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("match: { path: /other }, key: [ip]")]
    [InlineData("match: { plan: { not: pro } }, key: [ip]")]
    [InlineData("mode: 'off', key: [customer]")]
    [InlineData("cost: 1")]
    public async Task Rule_ThatHasWhatItNeeds_PassesStrictly(string fields) => Assert.Equal(0, (await RunAsync(fields, Common)).ExitCode);

    [Fact]
    public async Task JsonArray_IsRefusedWithTheCommandThatConvertsIt() =>
        Assert.Contains("jq -c", (await RunAsync("key: [ip]", $"[{Caddy}]")).Error, StringComparison.Ordinal);

    [Theory]
    [InlineData("2,192.0.2.7,x", "the header has 2 columns, and this row 3")]
    [InlineData("2", "the header has 2 columns, and this row 1")]
    [InlineData("2,\"192.0.2.7\n3,192.0.2.7", "a quote is not closed")]
    [InlineData("03/04/2026 08:00,192.0.2.7", "time: '03/04/2026 08:00' is not a time")]
    public async Task Row_ThatIsFaulty_IsNamedWithItsLine(string row, string fault) =>
        Assert.Contains($"line 3: {fault}", (await RunAsync("key: [ip]", $"time,ip\n1,192.0.2.7\n{row}")).Output, StringComparison.Ordinal);

    [Theory]
    [InlineData("2026-03-04 09:00:01+01")]
    [InlineData("2026-03-04T02:30:01.000-0530")]
    [InlineData("2026-03-04 08:00:01,000")]
    [InlineData("2026-03-04 09:00:01 +0100 CET")]
    [InlineData("2026-03-04 08:00:01.000000000 UTC")]
    [InlineData("2026/03/04 8:00:01 AM")]
    [InlineData("04/Mar/2026:08:00:01")]
    [InlineData("Wed, 04 Mar 2026 08:00:01 GMT")]
    [InlineData("Mar 4, 2026 @ 08:00:01.000")]
    [InlineData("20260304T080001Z")]
    [InlineData("20260304080001")]
    [InlineData("1.772611201e9")]
    public void Time_AsProgramsWriteIt_IsRead(string text) =>
        Assert.Equal((true, new DateTime(2026, 3, 4, 8, 0, 1, DateTimeKind.Utc).Ticks), (RecordedTime.TryParse(text, out var at), at));

    private static async Task<CommandRun> RunAsync(string fields, string log, params string[] options)
    {
        using var folder = new TempFolder();
        var rules = folder.Write("rules.yaml", $"version: 1\nrules:\n  - {{ id: r, {fields}, limit: {{ algorithm: sliding-log, limit: 1, window: 1m }} }}");
        return await CommandRun.RunAsync(["replay", "--strict", "--rules", rules, folder.Write("log", log), .. options]);
    }
}
