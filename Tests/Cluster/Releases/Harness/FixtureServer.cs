using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;
using Throttle.Server;
using Throttle.Server.Local;

namespace Throttle.Tests.Cluster.Releases.Harness;

/// <summary>A server on a virtual clock, over a copy of the fixtures of one store. It uses only the public API, so every release can run it.</summary>
internal sealed class FixtureServer : IAsyncDisposable
{
    private readonly TempFolder _copy = new();
    private readonly string _release;
    private readonly Store _store;
    private readonly ConcurrentDictionary<string, JsonElement> _records;
    private RedisServer? _redis;
    private PostgresServer? _postgres;
    private ThrottleServer? _server;

    private FixtureServer(string release, Store store)
    {
        (_release, _store) = (release, store);
        FixtureFiles.Copy(Path.Combine(release, $"{store}"), _copy.Root);
        _records = new(FixtureFiles.Read<JsonElement>(RecordsPath));
        Texts = FixtureFiles.Read<string>(_copy.PathOf(FixtureFiles.Texts));
    }

    /// <summary>The texts of holds and leases, by the names that a script gave them.</summary>
    public Dictionary<string, string> Texts { get; }

    /// <summary>The settings of a store to which the data folder was moved; null to use the folder.</summary>
    public Dictionary<string, string?>? OtherStore { get; set; }

    public Uri Address => new(_server!.Addresses[0]);

    private string RecordsPath => _copy.PathOf(FixtureFiles.Records);

    private string? RedisAddress => _redis?.ConnectionString;

    /// <summary>Copies the fixtures. For Redis and PostgreSQL, it starts a database server and loads them.</summary>
    public static async Task<FixtureServer> OpenAsync(string release, Store store)
    {
        var server = new FixtureServer(release, store);
        try
        {
            await server.LoadAsync();
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts the server. One that runs is stopped first.</summary>
    public async Task StartAsync(DateTimeOffset now)
    {
        await StopAsync();
        var builder = new ServerBuilder(_store == Store.RuleFile ? new LocalEngine() : new FixtureEngine(AddStorage));
        builder.Bind(_copy.Root, Settings());
        builder.Options.VirtualClock = now;
        _server = await builder.StartAsync();
    }

    /// <summary>Stops the server, and replaces the fixtures with its data.</summary>
    public async Task SaveAsync()
    {
        await StopAsync();
        if (_store == Store.Redis)
        {
            await RedisRecords.SaveAsync(RedisAddress!, RecordsPath);
        }
        else if (_store == Store.Postgres)
        {
            await PostgresRecords.SaveAsync(_postgres!, _copy.PathOf(FixtureFiles.Schema));
        }
        else if (_store == Store.Json)
        {
            FixtureFiles.Write(RecordsPath, _records);
        }

        if (_store != Store.RuleFile)
        {
            FixtureFiles.Write(_copy.PathOf(FixtureFiles.Texts), Texts);

            // A silo that could not read its stored rules must not find them in a file.
            File.Delete(_copy.PathOf(FixtureFiles.Rules));
        }

        var folder = Path.Combine(_release, $"{_store}");
        Directory.Delete(folder, recursive: true);
        FixtureFiles.Copy(_copy.Root, folder);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        await (_redis?.DisposeAsync() ?? default);
        await (_postgres?.DisposeAsync() ?? default);
        _copy.Dispose();
    }

    private async Task LoadAsync()
    {
        if (_store == Store.Redis)
        {
            _redis = await RedisServer.StartAsync();
            await RedisRecords.LoadAsync(RedisAddress!, RecordsPath);
        }
        else if (_store == Store.Postgres)
        {
            _postgres = await PostgresServer.StartAsync();
            await PostgresRecords.LoadAsync(_postgres, _copy.PathOf(FixtureFiles.Schema));
        }
    }

    private async Task StopAsync()
    {
        await using var server = Interlocked.Exchange(ref _server, null);
        await (server?.StopAsync() ?? Task.CompletedTask);
    }

    private Dictionary<string, string?> Settings()
    {
        var rules = _copy.PathOf(FixtureFiles.Rules);
        var settings = new Dictionary<string, string?>
        {
            ["Urls"] = "http://127.0.0.1:0",
            ["Redis:Port"] = "0",
            ["Grpc:Port"] = "0",
            ["Log"] = "Throttle=Warning Throttle.Grains=Warning",
            ["DrainTimeout"] = "2m",
            ["Tokens"] = Path.Combine(_release, FixtureFiles.Tokens),
            ["Rules"] = File.Exists(rules) ? rules : null,
        };
        if (_store != Store.RuleFile)
        {
            settings["Cluster:AdvertisedAddress"] = "127.0.0.1";
            settings["Cluster:SiloPort"] = $"{FreePorts.Take()}";
            settings["Cluster:GatewayPort"] = "0";
            settings["Cluster:Data"] = _store == Store.DataFolder && OtherStore is null ? _copy.Root : null;
            settings["Cluster:Redis"] = RedisAddress;
            settings["Cluster:Postgres"] = _postgres?.ConnectionString;
            settings["Buckets:AnswerTimeout"] = "1m";
        }

        return settings.Where(setting => setting.Value is not null).Concat(OtherStore ?? []).ToDictionary();
    }

    private void AddStorage(IServiceCollection services)
    {
        if (_store == Store.Json)
        {
            // Orleans registers its default serializer first. The product's binary one comes after it.
            services.AddKeyedSingleton<IGrainStorage>(
                "throttle", (provider, _) => new JsonRecords(_records, provider.GetServices<IGrainStorageSerializer>().First()));
        }
    }
}
