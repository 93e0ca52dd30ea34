namespace Throttle.Tests.Cli.Surface;

/// <summary>Compares the running product with the lists in <c>Baselines</c>.</summary>
public sealed class SurfaceTests(SurfaceServers servers) : IClassFixture<SurfaceServers>
{
    /// <summary>The argument of <c>scripts/surface</c>; null in an ordinary test run.</summary>
    internal static string? Mode => Environment.GetEnvironmentVariable("THROTTLE_SURFACE");

    [Fact]
    public void Commands_All_KeepTheirBaseline() => Expect("commands", OptionSurface.ReadCommands());

    [Fact]
    public void Settings_All_KeepTheirBaseline() => Expect("settings", OptionSurface.ReadSettings());

    [Fact]
    public void RuleFields_All_KeepTheirBaseline() => Expect("rules", RuleSurface.Read());

    [Fact]
    public void Protos_All_KeepTheirBaseline() => Expect("protos", ProtoSurface.Read());

    [Fact]
    public async Task RespCommands_All_KeepTheirBaseline() => Expect("resp", await RespSurface.ReadAsync(servers.RedisPort));

    [Fact]
    public async Task Routes_All_KeepTheirBaseline() => Expect("routes", await RouteSurface.ReadAsync(servers.Local));

    [Fact]
    public async Task Metrics_All_KeepTheirBaseline() => Expect("metrics", await MetricSurface.ReadAsync(servers.Local, servers.Silo));

    private static void Expect(string name, IEnumerable<string> lines)
    {
        var faults = new Baseline(Path.Combine(Repository.Root, ShippedLists.Folder, name)).Compare(lines, records: Mode == "record");
        Assert.True(faults.Count == 0, string.Join('\n', faults));
    }
}
