using Throttle.Cli.Serving;
using Throttle.Server;
using Throttle.Server.ForwardAuth;
using Throttle.Server.Hosting;
using Throttle.Server.Redis;
using Throttle.Server.Regions;
using Throttle.Silo;

namespace Throttle.Tests.Cli.OldNames;

public sealed class OldSettingTests
{
    [Theory]
    [InlineData("\"https://us.example.com https://ap.example.com\"")]
    [InlineData("""["https://us.example.com", "https://ap.example.com"]""")]
    public void File_WithEveryMovedKey_SetsTheNewOnes(string peers)
    {
        var server = Bind($$"""{ "redisport": "7000", "TrustedProxies": "10.0.0.0/8", "Dashboard": true, "Region": "eu", "Peers": {{peers}}, "PeerToken": "secret" }""");

        var regions = server.Get<RegionOptions>();
        Assert.Equal(("7000", true, "eu", "secret"), (server.Get<RedisOptions>().Port, server.Get<MemberOptions>().Dashboard, regions.Name, regions.Token));
        Assert.Equal(["https://us.example.com", "https://ap.example.com"], regions.Peers);
        Assert.Equal(["10.0.0.0/8"], server.Get<ForwardAuthOptions>().TrustedProxies);
    }

    [Fact]
    public void File_WithEmptyOldKeys_GivesNoOption() => Assert.DoesNotContain(
        Bind("""{ "Region": null, "Peers": null, "PeerToken": "", "Dashboard": false, "Cluster": { "ProbeTimeout": null } }""").Table.All,
        option => option.IsGiven);

    [Theory]
    [InlineData("null", null, "7000")]
    [InlineData("7001", null, "7001")]
    [InlineData("null", "7002", "7002")]
    public void OldKey_BesideTheNewOne_CountsLast(string inFile, string? flag, string expected) => Assert.Equal(
        expected, Bind($$"""{ "RedisPort": 7000, "Redis": { "Port": {{inFile}} } }""", ("Redis:Port", flag)).Get<RedisOptions>().Port);

    [UnixFact]
    public async Task Variables_WithOldNames_ReachTheServer()
    {
        var run = await TestProcess.RunAsync("env", "THROTTLE_RedisPort=wrong", "THROTTLE_Cluster__MissedProbes=0", "dotnet", typeof(Engines).Assembly.Location, "serve", "--log", "Wrong");

        Assert.Contains("Redis:Port (--redis-port) is 'wrong'", run.Error, StringComparison.Ordinal);
        Assert.Contains("Cluster:MissedProbes (--missed-probes) is '0'", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("2s", "4", null, 8)]
    [InlineData("2s", null, null, 6)]
    [InlineData(null, "4", null, 20)]
    [InlineData("100ms", "1", null, 3)]
    [InlineData("1m", "100", null, 600)]
    [InlineData("2s", "4", "30s", 30)]
    public void Probes_FromFileAndFlag_MakeTheDetectionTime(string? timeout, string? missed, string? detection, int seconds)
    {
        var server = Bind($$"""{ "Cluster": { "ProbeTimeout": "{{timeout}}" } }""", ("Cluster:MissedProbes", missed), ("Cluster:DetectionTime", detection));

        Assert.Equal(TimeSpan.FromSeconds(seconds), server.Get<MemberOptions>().DetectionTime);
    }

    [Theory]
    [InlineData("--probe-timeout", "99ms")]
    [InlineData("--probe-timeout", "61s")]
    [InlineData("--probe-timeout", "soon")]
    [InlineData("--missed-probes", "0")]
    [InlineData("--missed-probes", "101")]
    public async Task Probes_OutOfRange_AreNamed(string flag, string value)
    {
        // The wrong log level keeps the server from starting even if the flag is accepted.
        var run = await CommandRun.RunAsync("serve", flag, value, "--log", "Wrong");

        Assert.Contains($"({flag}) is '{value}'", run.Error, StringComparison.Ordinal);
    }

    private static ServerBuilder Bind(string file, params (string Key, string? Value)[] flags)
    {
        using var folder = new TempFolder();
        folder.Write(ServerConfiguration.FileName, file);
        var server = new ServerBuilder(Engines.Create());
        server.Bind(folder.Root, flags.Where(flag => flag.Value is not null).ToDictionary());
        return server;
    }
}
