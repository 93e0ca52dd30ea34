using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using StackExchange.Redis;
using Throttle.Grains.Storage;

namespace Throttle.Persistence.Redis;

/// <summary>
/// The records of an application's silo. Orleans' provider reads and writes them, and <see cref="RedisRecords"/> lists and deletes them.
/// </summary>
/// <param name="services">The silo's services.</param>
/// <param name="serviceId">The service whose records are used.</param>
/// <param name="address">The store.</param>
/// <param name="shared">The application's multiplexer; null to connect at the first call.</param>
internal sealed class ProviderRecords(IServiceProvider services, string serviceId, RedisAddress address, IConnectionMultiplexer? shared)
    : IRecords, IAsyncDisposable, IDisposable
{
    private static readonly string[] Writing = ["EVAL", "EVALSHA", "HGET", "HSET", "HMSET"];

    // The provider keeps its first multiplexer, and a failover brings a new one.
    private readonly ConditionalWeakTable<IConnectionMultiplexer, Task<RawProvider>> _providers = [];
    private readonly Lock _gate = new();
    private Task<Connection>? _connecting;

    // The provider writes with that command, and a server with HSET.
    private volatile bool _lacksHmset;

    public RedisAddress Address => address;

    public async Task<RawRecord?> ReadAsync(RecordName name)
    {
        var raw = await RunAsync(provider => provider.ReadAsync(name)).ConfigureAwait(false);
        return RedisReads.IsLeftover(raw) ? null : raw;
    }

    public async Task<string?> WriteAsync(RecordName name, string? expected, byte[] value)
    {
        if (_lacksHmset)
        {
            var connection = await ConnectOnceAsync().ConfigureAwait(false);
            return await connection.Records.WriteAsync(name, expected, value).ConfigureAwait(false);
        }

        return await RunAsync(provider => provider.WriteAsync(name, expected, value)).ConfigureAwait(false);
    }

    public async Task<bool> DeleteAsync(RecordName name, string expected)
    {
        var connection = await ConnectOnceAsync().ConfigureAwait(false);
        return await connection.Records.DeleteAsync(name, expected).ConfigureAwait(false);
    }

    public async Task<RecordPage> ScanAsync(RecordName? prefix, string? cursor, int count)
    {
        var connection = await ConnectOnceAsync().ConfigureAwait(false);
        return await connection.Records.ScanAsync(prefix, cursor, count).ConfigureAwait(false);
    }

    public async Task<string?> FindRiskAsync(bool mustBeDurable)
    {
        var connection = await ConnectOnceAsync().ConfigureAwait(false);
        return await connection.Records.FindRiskAsync(mustBeDurable).ConfigureAwait(false);
    }

    public async Task KeepAsync(IReadOnlyList<RawRecord> records)
    {
        var connection = await ConnectOnceAsync().ConfigureAwait(false);
        await connection.Records.KeepAsync(records).ConfigureAwait(false);
    }

    /// <summary>Finds out how this user may write.</summary>
    /// <returns>A fault that ends the start, or null.</returns>
    public async Task<string?> CheckRightsAsync()
    {
        var link = (await ConnectOnceAsync().ConfigureAwait(false)).Link;
        await link.CheckUnreportedRightsAsync().ConfigureAwait(false);
        var missing = await link.FindMissingAsync(Writing).ConfigureAwait(false);
        _lacksHmset = missing.Contains("HMSET");
        string[] needed = [.. missing.Except(_lacksHmset ? ["HMSET"] : ["HSET"])];
        return needed.Length == 0 ? null : link.Refuse(needed).Message;
    }

    public async ValueTask DisposeAsync()
    {
        if (_connecting is { IsCompletedSuccessfully: true } connected)
        {
            var connection = await connected.ConfigureAwait(false);
            await connection.Link.DisposeAsync().ConfigureAwait(false);
        }
    }

    public void Dispose() => DisposeAsync().AsTask().Ignore();

    private async Task<T> RunAsync<T>(Func<RawProvider, Task<T>> command)
    {
        var connection = await ConnectOnceAsync().ConfigureAwait(false);
        return await connection.Link.RunAsync(RunOnAsync).ConfigureAwait(false);

        async Task<T> RunOnAsync(IDatabase database)
        {
            var starting = _providers.GetValue(database.Multiplexer, redis => RawProvider.StartAsync(services, serviceId, redis));
            var provider = await starting.ConfigureAwait(false);
            return await command(provider).ConfigureAwait(false);
        }
    }

    private Task<Connection> ConnectOnceAsync()
    {
        lock (_gate)
        {
            if (_connecting is null or { IsFaulted: true })
            {
                _connecting = ConnectAsync();
            }

            return _connecting;
        }
    }

    private async Task<Connection> ConnectAsync()
    {
        var link = shared is null
            ? await RedisLink.OpenAsync(address, RedisRecords.UnusedKeyOf(serviceId)).ConfigureAwait(false)
            : new(address, new ApplicationConnection(shared), RedisRecords.UnusedKeyOf(serviceId));
        link.LogTo(services.GetRequiredService<ILogger<ProviderRecords>>());
        return new(link, new(link, serviceId, TimeProvider.System));
    }

    private sealed record Connection(RedisLink Link, RedisRecords Records);
}
