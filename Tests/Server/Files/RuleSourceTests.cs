using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Server.Files;
using Throttle.Server.Hosting;
using Throttle.Server.RuleFiles;

namespace Throttle.Tests.Server.Files;

/// <summary>Three silos with a read-only rule file each. The test decides when each one looks at its file.</summary>
public sealed class RuleSourceTests : IDisposable
{
    private static readonly DateTimeOffset LongAgo = DateTimeOffset.UnixEpoch;

    private readonly VirtualTimeProvider _clock = new(LongAgo.AddYears(50));
    private readonly Dictionary<int, (MountedFile File, RuleSource Source)> _silos = [];
    private readonly Dictionary<int, string> _reports = [];
    private readonly RuleHistory _history;
    private readonly LocalRules _store;
    private bool _isUnreachable;

    public RuleSourceTests()
    {
        _history = new(_clock);
        _store = new(RulesOf("a"), _history);
        Array.ForEach<int>([0, 1, 2], silo => Restart(silo, "a"));
    }

    private (string Id, long Version) InForce => (_store.Current.Rules[0].Id, _store.Current.Version);

    public void Dispose() => _silos.Keys.ToList().ForEach(Stop);

    [UnixFact]
    public async Task Swap_OnAllSilosAtOnce_MakesOneVersionEachTime()
    {
        foreach (var (id, version) in new[] { ("b", 2L), ("c", 3), ("c", 3), ("a", 4), ("d", 5) })
        {
            await SwapAsync(id, 0, 1, 2);
            Assert.Equal((id, version), InForce);
            Assert.All(_silos.Values, silo => Assert.Null(silo.Source.Fault));
        }
    }

    [UnixTheory]
    [InlineData("a", true)]
    [InlineData("a", false)]
    [InlineData("never-in-force", false)]
    public async Task Restart_WithAnOlderFile_DoesNotUndoTheNewer(string id, bool isWrittenAnew)
    {
        await SwapAsync("b", 0);
        Restart(1, id, isWrittenAnew ? null : LongAgo);
        await SettleAsync();

        Assert.Equal(("b", 2), InForce);
        Assert.Equal([false, true, true], Enumerable.Range(0, 3).Select(silo => _silos[silo].Source.Fault is not null));
    }

    [UnixTheory]
    [InlineData("c", true, 0)]
    [InlineData("c", false, 2)]
    [InlineData("a", true, 2)]
    public async Task RollingRestart_WithAnotherFile_AppliesItOnce(string id, bool isWrittenAnew, int decidingSilo)
    {
        await SwapAsync("b", 0, 1, 2);
        for (var silo = 0; silo < 3; silo++)
        {
            Restart(silo, id, isWrittenAnew ? null : LongAgo);
            await SettleAsync();
            Assert.Equal(silo < decidingSilo ? ("b", 2) : (id, 3), InForce);
        }
    }

    [UnixTheory]
    [InlineData("b")]
    [InlineData("skipped-by-the-others")]
    public async Task Swap_OnASiloThatLags_DoesNotUndoTheNewer(string id)
    {
        await SwapAsync("b", 0, 1);
        await SwapAsync("c", 0, 1);
        await SwapAsync(id, 2);

        Assert.Equal(("c", 3), InForce);
    }

    [UnixFact]
    public async Task Start_AloneWithALeftover_WaitsUntilTheFileIsWrittenAgain()
    {
        await SwapAsync("b", 0);
        Dispose();
        Restart(2, "a", LongAgo);
        await SettleAsync();
        Assert.Equal(("b", 2), InForce);

        await SwapAsync("a", 2);
        Assert.Equal(("a", 3), InForce);
    }

    [UnixFact]
    public async Task Rules_ChangedElsewhere_ReturnToTheNewestFile()
    {
        await SwapAsync("b", 2);
        _store.Replace(RulesOf("drift"), note: new("admin"));
        await SettleAsync();

        Assert.Equal(("b", 4), InForce);
    }

    [UnixFact]
    public async Task Restart_WithRulesThatOnceCameByTheApi_DoesNotUndoTheNewer()
    {
        _store.Replace(RulesOf("applied"), note: new("admin"));
        Array.ForEach<int>([0, 1, 2], silo => Restart(silo, "applied"));
        Restart(0, "newer");
        await _silos[0].Source.CheckAsync();

        Restart(1, "applied");
        await SettleAsync();

        Assert.Equal(("newer", 3), InForce);
    }

    [UnixFact]
    public async Task Swap_WhileTheClusterFails_IsAppliedAfterwards()
    {
        await SwapAsync("b", 0, 1, 2);
        _isUnreachable = true;
        await SwapAsync("a", 0, 1, 2);
        Assert.NotNull(_silos[0].Source.Fault);

        _isUnreachable = false;
        await SettleAsync();
        Assert.Equal((("a", 3), null), (InForce, _silos[0].Source.Fault));
    }

    [UnixFact]
    public async Task Swap_ToAFaultyFileAndOn_KeepsTheRulesMeanwhile()
    {
        await SwapAsync("NO ID", 0, 1, 2);
        Assert.Equal(("a", 1), InForce);
        Assert.IsType<InvalidRulesException>(_silos[0].Source.Fault);

        await SwapAsync("b", 0);
        Assert.Equal(("b", 2), InForce);
    }

    private static string TextOf(string id) => $"version: 1\nrules:\n- {{ id: {id}, limit: {{ algorithm: block }} }}\n";

    private static IReadOnlyList<Rule> RulesOf(string id) => RuleFileReader.Read(TextOf(id));

    private DateTimeOffset Later()
    {
        _clock.Advance(TimeSpan.FromMinutes(1));
        return _clock.GetUtcNow();
    }

    private void Stop(int silo)
    {
        _reports.Remove(silo);
        if (_silos.Remove(silo, out var stopped))
        {
            stopped.File.Dispose();
        }
    }

    private void Restart(int silo, string id, DateTimeOffset? writtenAt = null)
    {
        Stop(silo);
        var file = new MountedFile(TextOf(id), writtenAt ?? Later());
        _silos[silo] = (file, new(file.Path, RulesOf(id), _store, (_history, new Agreement(this, silo)), new() { Clock = _clock, SettleTime = TimeSpan.Zero }));
    }

    private Task SwapAsync(string id, params int[] silos)
    {
        Array.ForEach(silos, silo => _silos[silo].File.Swap($"{TextOf(id)}# {Later():O}", Later()));
        return SettleAsync();
    }

    private async Task SettleAsync()
    {
        for (var round = 0; round < 3; round++)
        {
            await Task.WhenAll(_silos.Values.Select(silo => silo.Source.CheckAsync()));
        }
    }

    private sealed class Agreement(RuleSourceTests cluster, int silo) : IRuleFileAgreement
    {
        public Task<bool> ReportAsync(string proposal, CancellationToken cancellationToken)
        {
            lock (cluster._reports)
            {
                cluster._reports[silo] = cluster._isUnreachable ? throw new TimeoutException() : proposal;
                return Task.FromResult(cluster._silos.Keys.All(other => cluster._reports.GetValueOrDefault(other) == proposal));
            }
        }
    }
}
