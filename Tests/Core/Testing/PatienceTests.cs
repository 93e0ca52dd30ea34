using System.Text.RegularExpressions;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Testing;

/// <summary>Guards the rule that every time-out in a test comes from <see cref="Patience"/>.</summary>
public sealed partial class PatienceTests
{
    private static readonly string[] Suites = ["AspNetCore", "Browser", "Cli", "Cluster", "Core", "Server", "Testing"];

    /// <summary>The lines that may choose a time-out, by their file and a text in them.</summary>
    private static readonly (string File, string Text)[] Exempt =
    [
        // The one place, and this guard.
        ("Patience.cs", ""),
        ("PatienceTests.cs", ""),
        ("TestProcess.cs", "Process.Start"),

        // These are only parsed, validated or shown in documents.
        ("ClientExamples.cs", "Deliver"),
        ("OldSettingTests.cs", "InlineData"),
        ("RemoteExamples.cs", "AddThrottleRemote"),
        ("StoreAddressTests.cs", "InlineData"),
        ("ThrottleClientOptionsTests.cs", "new()"),

        // These run on a virtual clock, or are intervals that Orleans calls time-outs.
        ("ClusterContactTests.cs", "ProbeTimeout"),
        ("JoiningServersTests.cs", "IAmAlive"),
        ("RollCallTests.cs", "IAmAlive"),
        ("StopTimeTests.cs", "DrainTimeout"),
        ("VirtualTimeProviderTests.cs", "clock"),

        // These programs cannot take the hook: Redis, unshare, and the servers of earlier releases.
        ("FaultFactAttribute.cs", "Process.Start"),
        ("FixtureServer.cs", "Timeout"),
        ("RedisCluster.cs", "--cluster-node-timeout"),

        // No clock reaches a command's start. Nothing ever answers these waits, so the machine's speed does not matter.
        ("RollCallTests.cs", "JoinTimeout"),
        ("SiloCommandTests.cs", "--join-timeout"),
        ("SiloCommandTests.cs", "connectRetry=0"),

        // This one must run out. The silo's stop then has a time-out of its own.
        ("FailedStartTests.cs", "ShutdownTimeout"),

        // No machine stops in no time.
        ("RestartTests.cs", "\"--drain-timeout\", \"0s\""),
    ];

    [Fact]
    public void Tests_OfEverySuite_ChooseNoTimeoutThemselves()
    {
        var root = Path.Combine(Repository.Root, "Tests");
        var found = (
            from suite in Suites
            from path in Directory.EnumerateFiles(Path.Combine(root, suite), "*.cs", SearchOption.AllDirectories)
            let file = Path.GetRelativePath(root, path).Replace('\\', '/')
            where !file.Contains("/obj/", StringComparison.Ordinal)
            from line in File.ReadLines(path)
            where Bypass().IsMatch(line)
            select (File: file, Line: line.Trim())).ToList();
        var bypasses = found.Where(hit => !Exempt.Any(exempt => Covers(exempt, hit))).Select(hit => $"\n{hit.File}: {hit.Line}").ToList();

        Assert.True(bypasses.Count == 0, $"Use Patience and TestProcess, or drive a SkippingClock:{string.Concat(bypasses)}");
        Assert.All(Exempt, exempt => Assert.Contains(found, hit => Covers(exempt, hit)));
    }

    [Theory]
    [InlineData("new HttpClient { Timeout = TimeSpan.FromSeconds(2) }", true)]
    [InlineData("new HttpClient { Timeout = Patience.OfTest }", false)]
    [InlineData("await task.WaitAsync(TimeSpan.FromSeconds(5));", true)]
    [InlineData("await task.WaitAsync(Patience.OfTest);", false)]
    [InlineData("new CancellationTokenSource(500)", true)]
    [InlineData("Start(\"--join-timeout\", \"1s\")", true)]
    [InlineData("ConnectionMultiplexer.ConnectAsync($\"127.0.0.1:{port}\")", true)]
    [InlineData("Process.Start(\"dotnet\")", true)]
    [InlineData("TestProcess.Start(\"dotnet\")", false)]
    public void Guard_ForALine_FindsOnlyABypass(string line, bool isBypass) => Assert.Equal(isBypass, Bypass().IsMatch(line));

    [Fact]
    public void Timeouts_OfTheProduct_ArePatientUnlessTheClockIsVirtual()
    {
        var chosen = TimeSpan.FromSeconds(2);

        Assert.Equal(Patience.OfCall, Timeouts.OfCall(chosen));
        Assert.Equal(Patience.OfStep, Timeouts.OfStep(chosen, TimeProvider.System));
        Assert.Equal(chosen, Timeouts.OfCall(chosen, new VirtualTimeProvider(DateTimeOffset.UnixEpoch)));
    }

    private static bool Covers((string File, string Text) exempt, (string File, string Line) hit) =>
        Path.GetFileName(hit.File) == exempt.File && hit.Line.Contains(exempt.Text, StringComparison.Ordinal);

    [GeneratedRegex(
        """
        (Timeout|TimeSpan\ Patience)\ =\ TimeSpan\.From(Ticks|Milliseconds|Seconds|Minutes)
        | (\.WaitAsync|\.Wait|CancelAfter|CancellationTokenSource)\(TimeSpan\.From
        | (CancelAfter|CancellationTokenSource)\([1-9]
        | [Tt]imeout(=|",\ "|"\]\ =\ ")\d
        | ConnectionMultiplexer\.Connect(?!.*(Patience|ConnectionString|\(address\)))
        | \bProcess\.Start\(
        """,
        RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Bypass();
}
