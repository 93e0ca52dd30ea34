using System.Diagnostics;
using Throttle.Client;
using Throttle.Remote;

namespace Throttle.Tests.Upgrade.Rolling;

/// <summary>Replaces the silos one by one under load, and checks the counts. Then it stops all silos, and checks what they stored.</summary>
internal sealed class RollingUpgrade(Member[] silos, Clients clients, Webhook webhook, string oldProgram, string newProgram)
{
    public const int SiloCount = 3;

    private readonly Stopwatch _elapsed = Stopwatch.StartNew();
    private readonly ILoad[] _loads =
    [
        new QuotaLoad(clients, "persisted", isStored: true),
        new QuotaLoad(clients, "memory", isStored: false),
        new AccountLoad(clients),
        new EditLoad(clients),
        .. Enumerable.Range(1, SiloCount).Select(number => new QueueLoad(clients, webhook, $"queue{number}")),
    ];

    private int _differences;

    /// <returns>Whether every count is as expected.</returns>
    public static async Task<bool> RunAsync(string oldProgram, string newProgram, string logs)
    {
        Console.WriteLine($"Silos: from {VersionOf(oldProgram)} to {VersionOf(newProgram)}. Their logs: {Directory.CreateDirectory(logs).FullName}");
        Console.WriteLine($"Clients: Orleans {VersionOf(typeof(ThrottleClientOptions).Assembly.Location)}, gRPC {VersionOf(typeof(RemoteThrottle).Assembly.Location)}.");
        using var folder = new TempFolder();
        await using var redis = await RedisServer.StartAsync();
        await using var webhook = await Webhook.StartAsync();
        var template = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "Rolling", "rules.yaml"));
        var rules = folder.Write("rules.yaml", template.Replace("WEBHOOK", webhook.Url, StringComparison.Ordinal));
        var storage = redis.ConnectionString;
        Member[] silos = [.. Enumerable.Range(1, SiloCount).Select(number => new Member($"silo-{number}", storage, rules, logs))];
        try
        {
            await Task.WhenAll(silos.Select(silo => silo.StartAsync(oldProgram)));
            await using var clients = await Clients.ConnectAsync(storage, silos);
            return await new RollingUpgrade(silos, clients, webhook, oldProgram, newProgram).RunAsync();
        }
        finally
        {
            await Task.WhenAll(silos.Select(silo => silo.DisposeAsync().AsTask()));
        }
    }

    private static string? VersionOf(string assembly) => FileVersionInfo.GetVersionInfo(assembly).ProductVersion?.Split('+')[0];

    private async Task<bool> RunAsync()
    {
        await CountAsync("During the upgrade", ReplaceSilosAsync);
        await CountAsync("After the upgrade", counts => Task.WhenAll(_loads.Select(load => load.CheckAsync(counts))));
        foreach (var silo in silos)
        {
            await silo.StopAsync();
        }

        await silos[0].StartAsync(newProgram);
        await CountAsync("From storage, after a stop of all silos", counts => Task.WhenAll(_loads.Where(load => load.IsStored).Select(load => load.CheckAsync(counts))));
        Console.WriteLine();
        clients.Print();
        Console.WriteLine(_differences == 0 ? "Passed: every count is as expected." : $"Failed: {_differences:N0} counts differ.");
        return _differences == 0;
    }

    private async Task ReplaceSilosAsync(Counts counts)
    {
        using var traffic = new Traffic(_loads, counts);
        await StageAsync(SiloCount, 0);
        foreach (var (done, silo) in silos.Index())
        {
            await silo.StopAsync();
            await StageAsync(SiloCount - done - 1, done);
            await silo.StartAsync(newProgram);
            await StageAsync(SiloCount - done - 1, done + 1);
            if (done == 0)
            {
                // A silo of the last release may restart at any time, and must then join the mixed cluster.
                await silos[^1].StopAsync();
                await StageAsync(SiloCount - 2, 1);
                await silos[^1].StartAsync(oldProgram);
                await StageAsync(SiloCount - 1, 1);
            }
        }

        // The cluster changes to a new format some seconds after the last silo has joined.
        for (var end = _elapsed.Elapsed + TimeSpan.FromSeconds(25); _elapsed.Elapsed < end;)
        {
            await StageAsync(0, SiloCount);
        }

        await traffic.StopAsync();

        Task StageAsync(int old, int upgraded)
        {
            Console.WriteLine($"{_elapsed.Elapsed.TotalSeconds,5:0} s: load on {old} old and {upgraded} new silos");
            return traffic.CompleteStageAsync();
        }
    }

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
