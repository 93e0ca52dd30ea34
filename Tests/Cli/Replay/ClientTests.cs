using System.Text.Json;
using System.Text.RegularExpressions;

namespace Throttle.Tests.Cli.Replay;

/// <summary>The client of a recorded request, and fields that a guessed format has misread.</summary>
[Trait("Category", "Exhaustive")]
public sealed class ClientTests
{
    private const string Rest = """ - - [07/Mar/2026:11:05:07 +0000] "GET /a HTTP/1.1" 200 5""";
    private const string Client = "203.0.113.5";
    private const string HaProxy = "10.0.0.9:51234 [01/Mar/2026:08:00:00.250] web app/a 0/0/0/0/3 200 12 - - ---- 1/1/0/0/0 0/0";
    private const string Traefik = """ "ClientAddr":"10.0.0.9:4000","ClientHost":"10.0.0.9","RequestMethod":"GET","time":1""";
    private const string Alb = "h2 2026-03-01T08:00:01.0Z app/a/1 CLIENT - -1 -1 -1 503 - 1 3 \"GET https://shop.example:443/ HTTP/2.0\" \"curl/8\"";

    /// <summary>A log with CHAIN in the place of a list of addresses, and the pattern that reads it.</summary>
    public static TheoryData<string, string> Logs => new()
    {
        { $"CHAIN{Rest}", "auto" },
        { $"\"CHAIN\"{Rest}", "auto" },
        { $"shop.example CHAIN{Rest}", "auto" },
        { $"shop.example:443 CHAIN{Rest}", "auto" },
        { $"10.0.0.9{Rest} \"-\" \"curl/8\" \"CHAIN\"", "auto" },
        { $"10.0.0.9{Rest} \"-\" \"curl/8\" CHAIN", "auto" },
        { "time,ip\n1,\"CHAIN\"", "auto" },
        { "time,ip,X-Forwarded-For\n1,10.0.0.9,\"CHAIN\"", "auto" },
        { """{"msec":1,"remote_addr":"10.0.0.9","http_x_forwarded_for":"CHAIN"}""", "auto" },
        { """{"msec":1,"remote_addr":"10.0.0.9","xff":"CHAIN"}""", "auto" },
        { $"CHAIN{Rest}", "$remote_addr - $remote_user [$time_local] \"$request\"" },
        { """{"ts":1,"request":{"remote_ip":"10.0.0.9","uri":"/","headers":{"X-Forwarded-For":["CHAIN","10.0.0.8"]}}}""", "auto" },
        { "CHAIN 1 GET", "$remote_addr $msec $request_method" },
        { "10.0.0.9 CHAIN 1", "$remote_addr $http_x_forwarded_for $msec" },
        { "CHAIN 1", "$proxy_add_x_forwarded_for $msec" },
    };

    [Theory]
    [MemberData(nameof(Logs))]
    public async Task Chain_BehindPrivateProxies_CountsForTheClient(string log, string format)
    {
        string[] chains =
        [
            Client, $"{Client}, 10.0.0.1", $"{Client},10.0.0.1", $"{Client} , 10.0.0.1", $"{Client}, 172.16.0.1,  fd00::1, 127.0.0.1", $"unknown, {Client}",
            $"{Client}:51234, 10.0.0.1:80", $"[::ffff:{Client}]:80, 10.0.0.1", $"192.168.1.7, {Client}, 10.0.0.1", $"{Client},+10.0.0.1",
        ];
        foreach (var chain in chains)
        {
            var (exitCode, clients, _) = await ReplayAsync(log.Replace("CHAIN", chain, StringComparison.Ordinal), "--format", format);

            Assert.Equal((chain, 0, Client), (chain, exitCode, clients));
        }
    }

    [Theory]
    [MemberData(nameof(Logs))]
    public async Task Chain_BehindAPublicProxy_NeedsTrustedProxies(string log, string format)
    {
        log = log.Replace("CHAIN", $"192.0.2.66, {Client}, 198.51.100.1, 10.0.0.1", StringComparison.Ordinal);

        var unsure = await ReplayAsync(log, "--format", format);
        var told = await ReplayAsync(log, "--format", format, "--trusted-proxies", "10.0.0.0/8,198.51.100.1");

        Assert.Equal((1, "198.51.100.1"), (unsure.ExitCode, unsure.Clients));
        Assert.Matches(@"^warning: .* counts for 198\.51\.100\.1 .*--trusted-proxies", unsure.Warning);
        Assert.Equal((0, Client), (told.ExitCode, told.Clients));
    }

    [Fact]
    public async Task Chains_OfAnyLengthInOneLog_AreAllRead()
    {
        string[] chains = ["203.0.113.1, 10.0.0.1", "203.0.113.2", "2001:db8::3, 10.0.0.2, 10.0.0.1", "10.1.1.4, 10.0.0.1"];

        var (exitCode, clients, _) = await ReplayAsync(string.Join('\n', chains.Select(chain => chain + Rest)));

        Assert.Equal((0, "203.0.113.1 203.0.113.2 2001:db8::3 10.1.1.4"), (exitCode, clients));
    }

    [Theory]
    [InlineData($"10.0.0.9{Rest} \"-\" \"-\" \"{Client}\"", "10.0.0.9", "--trusted-proxies", "none")]
    [InlineData($"{Client}{Rest} \"-\" \"-\" \"{Client}, 10.0.0.1\"", Client)]
    [InlineData($"10.0.0.9{Rest} \"-\" \"-\" \"-\"", "10.0.0.9")]
    [InlineData($"10.0.0.9{Rest} \"-\" \"-\" \"10.0.0.2:8080\"", "10.0.0.9")]
    [InlineData($"10.0.0.9{Rest} \"-\" \"-\" 10.0.0.2", "10.0.0.9")]
    [InlineData($"10.0.0.9{Rest} \"-\" \"-\" \"shop.example\"", "10.0.0.9")]
    [InlineData($"unix:{Rest} \"-\" \"-\" \"{Client}\"", Client)]
    [InlineData($"{HaProxy} {{shop.example|10.0.0.2:8080}} \"GET /a HTTP/1.1\"", "10.0.0.9")]
    [InlineData("time,ip,X-Real-IP\n1,10.0.0.9,10.0.0.9", "10.0.0.9")]
    [InlineData($"time,ip,X-Real-IP\n1,{Client},192.0.2.66", Client, "--trusted-proxies", "10.0.0.0/8")]
    [InlineData("time,ip,xff,X-Real-IP\n1,10.0.0.9,\"192.168.1.7, 10.0.0.2\",10.0.0.2", "192.168.1.7")]
    [InlineData($$"""{{{Traefik}},"request_X-Forwarded-For":"{{Client}}"}""", Client)]
    [InlineData($"time,ip,X-Real-IP\n1,10.0.0.9,{Client}", "10.0.0.9", "--trusted-proxies", "none")]
    [InlineData($"10.0.0.9 1 {Client}", Client, "--format", "$proxy $msec $remote_addr")]
    public async Task Address_ThatIsTheClient_Stays(string log, string client, params string[] options) =>
        Assert.Equal((0, client, ""), await ReplayAsync(log, options));

    [Theory]
    [InlineData($"unknown, 10.0.0.1{Rest}", "10.0.0.1")]
    [InlineData($"{Client}, unknown, 10.0.0.1{Rest}", "10.0.0.1")]
    [InlineData($"{Client}, unknown{Rest}", "unknown")]
    [InlineData($"10.0.0.9{Rest} \"-\" \"-\" 0.004 xff=\"{Client}\"", "10.0.0.9")]
    [InlineData($"10.0.0.9{Rest} \"-\" \"-\" \"192.168.1.1:51231\"", "10.0.0.9")]
    [InlineData($"10.0.0.9{Rest} \"-\" \"-\" 0.004 \"{Client}:51231\"", "10.0.0.9")]
    [InlineData($"balancer.example{Rest} \"-\" \"-\" \"{Client}\"", "balancer.example")]
    [InlineData($"10.0.0.9 1 \"{Client}\"", "10.0.0.9", "--format", "$remote_addr $msec ")]
    [InlineData($"{HaProxy} {{shop.example|{Client}}} \"GET /a HTTP/1.1\"", "10.0.0.9")]
    [InlineData("""{"ts":1,"request":{"remote_ip":"10.0.0.9","uri":"/","headers":{"X-Real-Ip":["192.168.1.7"]}}}""", "10.0.0.9")]
    [InlineData($"10.0.0.9 1 for={Client};proto=https", "10.0.0.9", "--format", "$remote_addr $msec $http_forwarded")]
    public async Task Chain_ThatCannotBeFollowed_CountsForTheProxyWithAWarning(string log, string client, params string[] options)
    {
        var (exitCode, clients, warning) = await ReplayAsync(log, options);

        Assert.Equal((1, client), (exitCode, clients));
        Assert.Contains("--trusted-proxies", warning, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData($"192.168.1.7, {Client}, 10.0.0.1,1", "$remote_addr,$msec", Client)]
    [InlineData($"{Client},10.0.0.1:80,1", "$remote_addr,$upstream_addr,$msec", Client)]
    [InlineData($"{Client}, 10.0.0.1:80 1", "$remote_addr:$remote_port $msec", Client)]
    [InlineData("fe80::1%eth0:80 1", "$remote_addr:$remote_port $msec", "fe80::1")]
    public async Task Pattern_WhoseSeparatorIsInTheAddress_ReadsTheWholeAddress(string log, string format, string client) =>
        Assert.Equal((0, client, ""), await ReplayAsync(log, "--format", format));

    [Theory]
    [InlineData($$"""{"msec":1,"remote_addr":"10.0.0.9","http_x_real_ip":"{{Client}}"}""")]
    [InlineData($$"""{"msec":1,"remote_addr":"198.51.100.1","http_cf_connecting_ip":"{{Client}}"}""")]
    [InlineData($$$$"""{"ts":1,"request":{"remote_ip":"10.0.0.9","uri":"/","headers":{"Cf-Connecting-Ip":["{{{{Client}}}}"]}}}""")]
    [InlineData($$"""{{{Traefik}},"request_Cf-Connecting-Ip":"{{Client}}"}""")]
    [InlineData($$"""{"msec":1,"remote_addr":"198.51.100.1","http_x_real_ip":"198.51.100.1","http_cf_connecting_ip":"{{Client}}"}""")]
    [InlineData($"time,ip,X-Real-IP,CF-Connecting-IP\n1,10.0.0.9,10.0.0.9,{Client}")]
    [InlineData($"time,ip,X-Real-IP,CF-Connecting-IP\n1,198.51.100.1,198.51.100.1,{Client}")]
    [InlineData($"time,ip,Real IP\n1,10.0.0.9,{Client}")]
    [InlineData($"#Fields: date time c-ip OriginalIP\n2026-03-01 08:00:00 10.0.0.9 {Client}")]
    [InlineData($"#Fields: date time c-ip cs(X-Real-IP)\n2026-03-01 08:00:00 10.0.0.9 {Client}")]
    public async Task Client_InAnotherHeader_IsReadWithTheOptionsOfTheWarning(string log)
    {
        var (exitCode, _, warning) = await ReplayAsync(log);
        var advice = Regex.Match(warning, "--format (?<format>[^ ]+) -a '(?<field>[^']+)'", RegexOptions.None, Timeout.InfiniteTimeSpan).Groups;

        Assert.Equal(1, exitCode);
        Assert.Equal((0, Client, ""), await ReplayAsync(log, "--format", advice["format"].Value, "-a", advice["field"].Value));
    }

    [Fact]
    public async Task GivenField_ThatNoLineFits_IsBlamedInsteadOfTheFormat()
    {
        var run = await RunAsync("""{"msec":1,"remote_addr":"10.0.0.9","by":"a=b"}""", "--format", "nginx-json", "-a", "ip=by");

        Assert.Matches("by: .*'a=b'", run.Error.ReplaceLineEndings(" "));
    }

    [Fact]
    public async Task Chain_CutOffWithinAnAddress_DoesNotCountForItsStart() =>
        Assert.Equal("10.0.0.9", (await ReplayAsync($"10.0.0.9{Rest} \"-\" \"-\" \"{Client}")).Clients);

    [Theory]
    [InlineData($"{Client}:51231", 1)]
    [InlineData("192.168.1.1:51231", 1)]
    [InlineData($"{Client}:443", 0)]
    public async Task Host_WithThePortOfACaller_CastsDoubtOnTheGuessedFormat(string host, int exitCode) =>
        Assert.Equal(exitCode, (await ReplayAsync($"{host} 10.0.0.1{Rest}")).ExitCode);

    [Fact]
    public async Task ForwardedHeader_OfAFewDirectClients_IsNotedWithoutFailing()
    {
        var log = string.Join('\n', Enumerable.Repeat(Client + Rest, 10).Append($"{Client}{Rest} \"-\" \"-\" \"192.0.2.66\""));

        var run = await RunAsync(log);

        Assert.Equal(0, run.ExitCode);
        Assert.Matches("note: .*line 11.*--trusted-proxies", run.Error.ReplaceLineEndings(" "));
    }

    [Fact]
    public async Task TrustedProxies_ThatAreNone_AreAFault()
    {
        var run = await RunAsync("", "--trusted-proxies", "10.0.0.0/99");

        Assert.Equal(1, run.ExitCode);
        ApprovedMessages.Expect("10.0.0.0/99", run.Error);
    }

    [Theory]
    [InlineData(Alb)]
    [InlineData("2026-03-01T08:00:00.25Z front CLIENT - -1 -1 -1 504 0 0 12 \"GET http://shop.example:80/a HTTP/1.1\" \"curl/8\" - -")]
    [InlineData("CLIENT [01/Mar/2026:08:00:00.250] web app/a 0/0/0/0/3 200 12 - - ---- 1/1/0/0/0 0/0 \"GET /a HTTP/1.1\"")]
    [InlineData("[2026-03-01T08:00:00.250Z] \"GET /a HTTP/1.1\" 200 - a - \"-\" 0 1 3 2 \"-\" \"-\" \"7f\" \"shop\" \"-\" "
        + "b 10.0.0.1:4 10.0.0.3:80 CLIENT - default")]
    [InlineData("""{"ClientAddr":"CLIENT","RequestMethod":"GET","time":1}""")]
    [InlineData("CLIENT 1", "--format", "$remote_addr:$remote_port $msec")]
    [InlineData("time,client:port\n1,CLIENT", "--format", "csv", "-a", "ip=client:port")]
    public async Task Field_ThatEndsInAPort_GivesTheAddressWithoutIt(string log, params string[] options)
    {
        foreach (var address in new[] { "2001:db8::7", "fd00::7", "2001:db8:1:2:3:4:5:6", "2001:db8::", "192.0.2.7" })
        {
            foreach (var port in new[] { "80", "5123", "51234" })
            {
                Assert.Equal((0, address, ""), await ReplayAsync(log.Replace("CLIENT", $"{address}:{port}", StringComparison.Ordinal), options));
            }
        }
    }

    [Theory]
    [InlineData("host", $"{Client} 10.0.0.1{Rest}", "vhost-combined")]
    [InlineData("host", $"{Client},192.0.2.1 10.0.0.1{Rest}", "vhost-combined")]
    [InlineData("host", $"time,ip,host\n1,{Client},\"192.0.2.1, 10.0.0.1\"", "csv")]
    [InlineData("user", $"10.0.0.9 - {Client}, 10.0.0.1 [07/Mar/2026:11:05:07 +0000] \"GET /a HTTP/1.1\" 200 5", "combined")]
    [InlineData("referer", $"10.0.0.9{Rest} \"{Client}\"", "combined")]
    [InlineData("ip", $"INFO{Rest}", "combined")]
    [InlineData("ip", "time,ip\n1,alice", "csv")]
    [InlineData("method", $"time,ip,method\n1,{Client},/a", "csv")]
    [InlineData("method", $"time,ip,method\n1,{Client},200", "csv")]
    [InlineData("request", $"{Client} - - [07/Mar/2026:11:05:07 +0000] \"shop.example\" 200 5", "combined")]
    [InlineData("status", $"time,ip,status\n1,{Client},GET", "csv")]
    [InlineData("status", $$"""{"msec":1,"remote_addr":"{{Client}}","status":5123}""", "nginx-json")]
    public async Task GuessedFormat_ThatPutsNonsenseIntoAField_SaysSoAndFails(string field, string log, string format)
    {
        var guessed = await ReplayAsync(log);

        Assert.Equal(1, guessed.ExitCode);
        Assert.Matches($"{format}.* {field} .*--format", guessed.Warning);
        Assert.Equal(0, (await ReplayAsync(log, "--format", format)).ExitCode);
    }

    [Theory]
    [InlineData($"dialup.example{Rest}")]
    [InlineData($"localhost{Rest}")]
    [InlineData($"127.0.1.1:80 {Client}{Rest}")]
    [InlineData($"time,ip,host,method,status\n1,{Client},[::1]:80,M-SEARCH,000")]
    [InlineData($"{Client}{Rest}\n{Client}{Rest}\n{Client} - - [07/Mar/2026:11:05:07 +0000] \"\\x16\\x03\" 400 5")]
    public async Task GuessedFormat_WithUnusualValues_Passes(string log) => Assert.Equal(0, (await ReplayAsync(log)).ExitCode);

    private static async Task<(int ExitCode, string Clients, string Warning)> ReplayAsync(string log, params string[] options)
    {
        var run = await RunAsync(log, options);
        var keys = run.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .SelectMany(line => JsonElement.Parse(line).GetProperty("rules").EnumerateArray().Select(rule => rule.GetProperty("key").GetString()));
        var warning = run.Error.Split('\n').TakeWhile(line => !line.EndsWith(" replayed", StringComparison.Ordinal)).Select(line => line.Trim());
        return (run.ExitCode, string.Join(' ', keys), string.Join(' ', warning));
    }

    private static async Task<CommandRun> RunAsync(string log, params string[] options)
    {
        using var folder = new TempFolder();
        var rules = folder.Write("rules.yaml", "version: 1\nrules: [{ id: r, key: ip, limit: { algorithm: sliding-log, limit: 1, window: 1m } }]");
        return await CommandRun.RunAsync(["replay", "--strict", "--out", "-", "--rules", rules, folder.Write("log", log), .. options]);
    }
}
