using System.Text;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Time;
using Throttle.Grains.Storage;
using Throttle.Grains.Upkeep;
using Throttle.Persistence.Redis;
using Throttle.Server;
using Throttle.Server.Local;
using Throttle.Silo.Backups;
using Throttle.Silo.Stores;
using Throttle.Tests.Cluster.Silo;

namespace Throttle.Tests.Cluster.Upkeep;

/// <summary>A server with a data folder, whose virtual clock continues over restarts.</summary>
internal sealed class DataServer : IAsyncDisposable
{
    private const string Rules = """
        version: 1
        rules:
          - { id: daily, key: [daily], limit: { algorithm: fixed-window, limit: 1000, calendar: day } }
          - { id: prepaid, key: [prepaid], on-error: deny, limit: { algorithm: credits, max: 10000, debt: 50 } }
          - { id: pairs, key: [user|lower, path], limit: { algorithm: fixed-window, limit: 5, calendar: month } }
          - { id: mail, key: [box], limit: { algorithm: queue, capacity: 100, drain: 1/h }, deliver: { url: "http://127.0.0.1:1/" } }
          - id: plans
            key: [plans]
            limit:
              by: plan
              default: { algorithm: fixed-window, limit: 10, calendar: month }
              trial: { algorithm: token-bucket, capacity: 20, refill: 1/s }
              paid: { algorithm: credits, max: 100 }
        """;

    private readonly HttpClient _http = new();
    private ThrottleServer? _server;
    private DateTimeOffset _stoppedAt = new(2026, 1, 1, 12, 0, 0, TimeSpan.Zero);

    public DataServer() => Folder.Write("rules.yaml", Rules);

    public TempFolder Folder { get; } = new();

    /// <summary>The setting of a store to use instead of the folder.</summary>
    public (string Key, string Value)? SharedStore { get; init; }

    public (string Key, string Value)[] Settings { get; init; } = [];

    /// <summary>Whether the server has the in-process engine, and so keeps only its rules and overrides, not its clock.</summary>
    public bool IsInProcess { get; init; }

    public ThrottleServer Server => _server!;

    public OfflineStore Offline => SharedStore switch
    {
        null => new(Folder.Root),
        ("Cluster:Redis", var text) => new(null, RedisAddress.Parse(text)),
        (_, var text) => new(null, PostgresAddress.Parse(text)),
    };

    public IRecords Records => Server.Services.GetRequiredService<IRecords>();

    public long Now => Server.Services.GetRequiredService<MonotonicClock>().Now;

    public static RecordName Bucket(string grainKey) => new(RecordNames.Bucket, RecordNames.TokenGrain, grainKey);

    /// <summary>Starts the server. One that runs is stopped first.</summary>
    public async Task StartAsync(TimeSpan downtime = default, bool hasRuleFile = true)
    {
        await StopAsync();
        if (IsInProcess)
        {
            _server = await StartInProcessAsync(_stoppedAt + downtime);
            return;
        }

        (string, string)[] rules = hasRuleFile ? [("Rules", Folder.PathOf("rules.yaml"))] : [];
        (string, string)[] store = SharedStore is { } shared
            ? [shared, ("Cluster:SiloPort", $"{FreePorts.Take()}"), ("Cluster:AdvertisedAddress", "127.0.0.1")]
            : [("Cluster:Data", Folder.Root)];
        _server = await SiloServer.StartAsync([.. store, ("Log", "Throttle=Error Throttle.Grains=Error"), .. rules, .. Settings], _stoppedAt + downtime);
    }

    public async Task StopAsync()
    {
        _stoppedAt = _server is null || IsInProcess ? _stoppedAt : Ticks.ToInstant(Now);
        await using var server = Interlocked.Exchange(ref _server, null);
        await (server?.StopAsync() ?? Task.CompletedTask);
    }

    /// <summary>Sends <c>METHOD PATH BODY</c>. The body has apostrophes for quotes.</summary>
    public async Task<JsonElement> SendAsync(string line, int? status = null, string? id = null)
    {
        var parts = line.Split(' ', 3);
        using var request = new HttpRequestMessage(new(parts[0]), Server.Addresses[0] + parts[1]);
        request.Content = parts is [_, _, var body] ? new StringContent(body.Replace('\'', '"'), Encoding.UTF8, "application/json") : null;
        request.Headers.Add(id is null ? "Accept" : "Idempotency-Key", id ?? "*/*");
        using var response = await _http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(status is null ? response.IsSuccessStatusCode : status == (int)response.StatusCode, $"{line}: {response.StatusCode} {text}");
        return text.StartsWith('{') ? JsonElement.Parse(text) : JsonSerializer.SerializeToElement(text);
    }

    public async Task SendAllAsync(params IEnumerable<string> lines)
    {
        foreach (var line in lines)
        {
            await SendAsync(line);
        }
    }

    public async Task<string> ReadAsync(string path) => $"{await SendAsync($"GET {path}")}";

    public async Task<long> RemainingAsync(string bucket) => (await SendAsync($"GET /v1/buckets/{bucket}")).GetProperty("remaining").GetInt64();

    public ValueTask<RawRecord[]> ScanAsync() => Records.PagesAsync(null, default).SelectMany(page => page).ToArrayAsync();

    /// <summary>Returns the pages of buckets and queues. Those of a snapshot stay for a moment after a restart, and are left out.</summary>
    public async Task<RawRecord[]> PagesAsync() => [.. (await ScanAsync()).Where(raw => raw.Name.IsOfBucket() && raw.Name.IsPage())];

    /// <summary>Returns kind and key of the records of buckets, in order.</summary>
    public async Task<string[]> StoredAsync() =>
        [.. (await ScanAsync()).Where(raw => raw.Name.IsOfBucket()).Select(raw => $"{raw.Name.Kind()} {raw.Name.Key}").Order(StringComparer.Ordinal)];

    /// <summary>Sweeps as if some time had passed, and returns what is left.</summary>
    public async Task<string[]> SweepAsync(TimeSpan later, RawRecord[]? page = null)
    {
        var expiry = new RecordExpiry(Records, OfflineStore.Codec, Server.Rules.Overrides, name => Assert.Fail($"{name} is unreadable."));
        await expiry.SweepAsync(page ?? await ScanAsync(), Server.Rules.Current, Now + later.Ticks);
        return await StoredAsync();
    }

    /// <summary>Restarts the server later, as if another silo had used the store meanwhile.</summary>
    public async Task StartAfterOthersAsync(TimeSpan later)
    {
        await StopAsync();
        var mark = RecordChecksum.Seal(RecordNames.Clock, new ClockMark((_stoppedAt + later).UtcTicks).ToBytes());
        await Offline.ChangeAsync(
            async records => await records.WriteAsync(RecordNames.Clock, (await records.ReadAsync(RecordNames.Clock))?.Tag, mark), mayCreate: false, default);
        await StartAsync(later);
    }

    /// <summary>Cuts records short, while the server is stopped.</summary>
    public async Task DamageAsync(params RecordName[] names)
    {
        await StopAsync();
        await Offline.ChangeAsync(
            records => Task.WhenAll(names.Select(async name => await records.ReadAsync(name) is var raw ? await records.WriteAsync(name, raw!.Tag, raw.Value[..9]) : null)),
            mayCreate: false,
            default);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _http.Dispose();
        Folder.Dispose();
    }

    private Task<ThrottleServer> StartInProcessAsync(DateTimeOffset now)
    {
        var server = new ServerBuilder(new LocalEngine());
        server.Bind(Folder.Root, new Dictionary<string, string?>
        {
            ["Urls"] = "http://127.0.0.1:0",
            ["Redis:Port"] = "0",
            ["Grpc:Port"] = "0",
            ["Rules"] = Folder.PathOf("rules.yaml"),
        });
        server.Options.VirtualClock = now;
        return server.StartAsync();
    }
}
