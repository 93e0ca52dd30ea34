namespace Throttle.Tests.Simulation;

/// <summary>Checks the Promela models of the shard protocol with Spin, which visits every state that they can reach.</summary>
[Trait("Category", "Exhaustive")]
public sealed class ModelTests
{
    private static readonly string[] Events = ["JOINS", "MOVES", "MISHAPS", "STOPS", "CRASHES", "CUTS", "TWINS"];

    public static TheoryData<string, string> PairsOfEvents()
    {
        var pairs = new TheoryData<string, string>();

        // Only one silo can join.
        for (var second = 1; second < Events.Length; second++)
        {
            pairs.Add("shards", $"{Events[second]}=2");
            foreach (var first in Events[..second])
            {
                pairs.Add("shards", $"{first}=1 {Events[second]}=1");
            }
        }

        return pairs;
    }

    [SpinTheory]
    [MemberData(nameof(PairsOfEvents))]
    [InlineData("shards", "MOVES=3 MISHAPS=1")]
    [InlineData("shards", "STOPS=2 JOINS=1")]
    [InlineData("shards", "STOPS=2 JOINS=1 CRASHES=1")]
    [InlineData("shards", "CRASHES=1 MOVES=1 MISHAPS=1")]
    [InlineData("shards", "TWINS=1 MOVES=1 MISHAPS=1")]
    [InlineData("shards", "JOINS=1 MOVES=2")]
    [InlineData("quota", "WITHOUT=0")]
    public async Task Model_WithAllGuards_HasOneOwnerAndEnds(string model, string events)
    {
        var report = await CheckAsync(model, events);

        Assert.Contains("errors: 0", report, StringComparison.Ordinal);
        Assert.DoesNotMatch("too small|not completed|out of memory", report);
    }

    [SpinTheory]
    [InlineData("shards", "TWINS=1", "LiveRefusal")]
    [InlineData("shards", "MOVES=2 MISHAPS=1", "OpeningId")]
    [InlineData("shards", "MOVES=3 MISHAPS=1", "PageId")]
    [InlineData("shards", "MOVES=1", "CheckAtStart")]
    [InlineData("shards", "MOVES=1 MISHAPS=1", "Acknowledgement")]
    [InlineData("shards", "MOVES=1", "SendWaitersAway")]
    [InlineData("shards", "JOINS=1 MOVES=2", "CatchUp")]
    [InlineData("shards", "CUTS=1", "Fence")]
    [InlineData("shards", "STOPS=1", "GoodbyeWhenEmpty")]
    [InlineData("shards", "CRASHES=1 MOVES=1", "RowCount")]
    [InlineData("shards", "CRASHES=1 MOVES=1", "LossByShard")]
    [InlineData("shards", "CRASHES=1 MOVES=1", "LossMoves")]
    [InlineData("shards", "CRASHES=1 MOVES=1", "PagesKept")]
    [InlineData("shards", "CRASHES=1 MOVES=1 MISHAPS=1", "EmptyPage")]
    [InlineData("shards", "STOPS=2 JOINS=1", "Snapshot")]
    [InlineData("shards", "STOPS=2 JOINS=1", "WaitForSnapshot")]
    [InlineData("quota", "", "GrainAfterFailure")]
    [InlineData("quota", "", "ExactWrite")]
    [InlineData("quota", "", "UnstoredStateMoves")]
    public async Task Model_WithoutOneGuard_HasACounterexample(string model, string events, string guard) =>
        Assert.Contains("pan:1: assertion violated", await CheckAsync(model, $"{events} WITHOUT={guard}"), StringComparison.Ordinal);

    private static async Task<string> CheckAsync(string model, string definitions)
    {
        using var folder = new TempFolder();

        // Spin passes the path to a shell, so it must have no space.
        var source = $"{model}.pml";
        File.Copy(Path.Combine(Repository.Root, "Tests", "Simulation", "Models", source), folder.PathOf(source));
        await RunAsync("spin", [.. definitions.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(definition => $"-D{definition}"), "-a", source]);

        // NP and -l also search for cycles.
        await RunAsync("gcc", "-w", "-DNP", "-DNOFAIR", "-o", "pan", "pan.c");
        return await RunAsync(folder.PathOf("pan"), "-l", "-m1000", "-w22", "-n");

        async Task<string> RunAsync(string program, params string[] arguments)
        {
            var run = await TestProcess.RunInAsync(folder.Root, program, arguments);
            Assert.True(run.ExitCode == 0, $"{program}: {run.Output}{run.Error}");
            return run.Output;
        }
    }

    [AttributeUsage(AttributeTargets.Method)]
    private sealed class SpinTheoryAttribute : TheoryAttribute
    {
        public SpinTheoryAttribute() => Skip = Programs.Find("spin") is null || Programs.Find("gcc") is null ? "spin or gcc is not installed." : null;
    }
}
