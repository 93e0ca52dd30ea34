using System.Diagnostics;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Throttle.Client;
using Throttle.Remote;

namespace Throttle.Tests.Upgrade.Rolling;

/// <summary>Runs a <see cref="RollingUpgrade"/> on one server with a data folder, and on three silos with Redis.</summary>
internal sealed class UpgradeTest(string oldProgram, string newProgram, string logs)
{
    /// <returns>Whether every count is as expected.</returns>
    public async Task<bool> RunAsync()
    {
        Directory.CreateDirectory(logs);
        var orleans = VersionOf(typeof(ThrottleClientOptions).Assembly.Location);
        var grpc = VersionOf(typeof(RemoteThrottle).Assembly.Location);
        Console.WriteLine($"Silos: from {VersionOf(oldProgram)} to {VersionOf(newProgram)}. Their logs: {logs}");
        Console.WriteLine($"Clients: Orleans {orleans}, gRPC {grpc}.");

        using var data = new TempFolder();
        var differences = await RunAsync(["server"], ["--data", data.Root], FindServer);

        await using var redis = await RedisServer.StartAsync();
        differences += await RunAsync(
            ["silo-1", "silo-2", "silo-3"],
            ["--redis", redis.ConnectionString],
            (client, _) => client.UseRedisClustering(redis.ConnectionString));

        Console.WriteLine(differences == 0 ? "Passed: every count is as expected." : $"Failed: {differences:N0} counts differ.");
        return differences == 0;
    }

    private static void FindServer(IClientBuilder client, Member server)
    {
        client.UseStaticClustering(server.Gateway);

        // A released client that refreshes its grain types while the only server stops no longer finds the audit grain.
        client.Configure<TypeManagementOptions>(types => types.TypeMapRefreshInterval = TimeSpan.FromDays(1));
    }

    private static string? VersionOf(string assembly) =>
        FileVersionInfo.GetVersionInfo(assembly).ProductVersion?.Split('+')[0];

    private async Task<int> RunAsync(string[] names, string[] store, Action<IClientBuilder, Member> findSilos)
    {
        Console.WriteLine($"\n== {string.Join(", ", names)} with {store[0]}");
        using var folder = new TempFolder();
        await using var webhook = await Webhook.StartAsync();
        var template = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "Rolling", "rules.yaml"));
        var rules = folder.Write("rules.yaml", template.Replace("WEBHOOK", webhook.Url, StringComparison.Ordinal));
        Member[] silos = [.. names.Select(name => new Member(name, store, rules, logs))];
        try
        {
            await Task.WhenAll(silos.Select(silo => silo.StartAsync(oldProgram)));
            await using var clients = await Clients.ConnectAsync(client => findSilos(client, silos[0]), silos);
            return await new RollingUpgrade(silos, store, clients, webhook, oldProgram, newProgram).RunAsync();
        }
        finally
        {
            await Task.WhenAll(silos.Select(silo => silo.DisposeAsync().AsTask()));
        }
    }
}
