using System.Collections.Concurrent;
using System.Diagnostics;

namespace Throttle.Tests.Upgrade.Rolling;

/// <summary>Follows docs/upgrading.md: the upgrade, and each way back. It checks the counts after every part.</summary>
internal sealed class RollingUpgrade(
    Member[] silos, string[] store, Clients clients, Webhook webhook, string oldProgram, string newProgram)
{
    private readonly Stopwatch _elapsed = Stopwatch.StartNew();
    private readonly ConcurrentDictionary<ILoad, int> _steps = new();
    private ILoad[] _loads =
    [
        new QuotaLoad(clients, "persisted", isStored: true),
        new QuotaLoad(clients, "memory", isStored: false),
        new AccountLoad(clients),
        new EditLoad(clients),
        .. Enumerable.Range(1, silos.Length).Select(number => new QueueLoad(clients, webhook, $"queue{number}")),
    ];

    private int _stops;
    private int _crashes;
    private int _differences;

    /// <returns>The number of counts that differ.</returns>
    public async Task<int> RunAsync()
    {
        await RunUnderLoadAsync("the upgrade", UpgradeAsync);
        await RestartAllAsync(newProgram);
        await CheckAsync("a stop of all new silos");

        await RunUnderLoadAsync("the rollback", RollBackAsync);
        await RestartAllAsync(newProgram);
        await CheckAsync("an upgrade with a stop of all silos");

        _loads = Array.FindAll(_loads, load => load.IsStored);
        await RunUnderLoadAsync("the way back from killed silos", KillAndGoBackAsync);
        await DamageAndRestoreAsync();
        await CheckAsync("the way back by the backup");

        Console.WriteLine();
        clients.Print();
        return _differences;
    }

    private async Task UpgradeAsync(Traffic traffic)
    {
        // The first attempt fails, and the last release takes its place again.
        await silos[0].StopAsync();
        _stops++;
        await silos[0].FailToStartAsync(newProgram);
        await silos[0].StartAsync(oldProgram);
        await CompleteStageAsync(traffic);

        foreach (var silo in silos[..^1])
        {
            await ReplaceAsync(silo, newProgram, traffic);

            // A silo of the last release may restart at any time. It joins a mixed cluster, and then only new silos.
            await ReplaceAsync(silos[^1], oldProgram, traffic);
        }

        await ReplaceAsync(silos[^1], newProgram, traffic);

        // The cluster changes to a new format some seconds after the last silo has joined.
        var end = _elapsed.Elapsed + TimeSpan.FromSeconds(25);
        while (silos.Length > 1 && _elapsed.Elapsed < end)
        {
            await CompleteStageAsync(traffic);
        }
    }

    private async Task RollBackAsync(Traffic traffic)
    {
        foreach (var silo in silos)
        {
            await ReplaceAsync(silo, oldProgram, traffic);
        }
    }

    /// <summary>Kills one silo, and then the others at once.</summary>
    private async Task KillAndGoBackAsync(Traffic traffic)
    {
        Member[][] groups = [silos[..1], silos[1..]];
        foreach (var group in groups.Where(group => group.Length > 0))
        {
            await Task.WhenAll(group.Select(silo => silo.KillAsync()));
            _crashes++;
            await Task.WhenAll(group.Select(silo => silo.StartAsync(oldProgram)));
            await CompleteStageAsync(traffic);
        }
    }

    /// <summary>Lets the new version lose a count and die. The last release alone restores its backup.</summary>
    private async Task DamageAndRestoreAsync()
    {
        using var folder = new TempFolder();
        var backup = folder.PathOf("backup.jsonl.gz");
        await RunOldCommandAsync("export", backup);

        // The export of a running server counts the permits that were written ahead.
        _crashes++;
        await RestartAllAsync(newProgram);
        await Wait.ForAsync("a reset", () => Clients.SendAsync(silos[0], HttpMethod.Delete, "/v1/buckets/persisted/0", ""));
        await Task.WhenAll(silos.Select(silo => silo.KillAsync()));

        await RunOldCommandAsync("import", backup, "--replace");
        await Task.WhenAll(silos.Select(silo => silo.StartAsync(oldProgram)));
    }

    /// <summary>Repeats a command until it succeeds. An import fails while a killed silo still counts as running.</summary>
    private Task RunOldCommandAsync(params string[] command) => Wait.ForAsync(
        $"the {command[0]}",
        async () =>
        {
            var run = await TestProcess.RunAsync("dotnet", [oldProgram, .. command, .. store]);
            return run.ExitCode == 0 ? null : run.Error;
        },
        pauseMs: 5_000);

    private async Task ReplaceAsync(Member silo, string program, Traffic traffic)
    {
        await silo.StopAsync();
        if (silos.Length > 1)
        {
            await CompleteStageAsync(traffic);
        }

        await silo.StartAsync(program);
        await CompleteStageAsync(traffic);
    }

    private async Task RestartAllAsync(string program)
    {
        foreach (var silo in silos)
        {
            await silo.StopAsync();
        }

        await Task.WhenAll(silos.Select(silo => silo.StartAsync(program)));
    }

    private Task CompleteStageAsync(Traffic traffic)
    {
        var old = silos.Count(silo => silo.Program == oldProgram);
        var upgraded = silos.Count(silo => silo.Program == newProgram);
        Console.WriteLine($"{_elapsed.Elapsed.TotalSeconds,5:0} s: load on {old} old and {upgraded} new silos");
        return traffic.CompleteStageAsync();
    }

    private async Task RunUnderLoadAsync(string part, Func<Traffic, Task> replaceSilos)
    {
        await CountAsync($"During {part}", async counts =>
        {
            using var traffic = new Traffic(_loads, _steps, counts);
            await CompleteStageAsync(traffic);
            await replaceSilos(traffic);
            await traffic.StopAsync();
        });
        _stops += silos.Length;
        await CheckAsync(part);
    }

    private Task CheckAsync(string part) => CountAsync(
        $"After {part}",
        counts => Task.WhenAll(_loads.Select(load => load.CheckAsync(counts, new(_stops, _crashes)))));

    private async Task CountAsync(string title, Func<Counts, Task> run)
    {
        var counts = new Counts(title);
        try
        {
            await run(counts);
        }
        finally
        {
            _differences += counts.Print();
        }
    }
}
