using System.Runtime.CompilerServices;
using StackExchange.Redis;
using Throttle.Grains.Storage;

namespace Throttle.Persistence.Redis;

/// <summary>
/// The records of an application's silo. Orleans' provider reads and writes them, and <see cref="RedisRecords"/> lists and deletes them.
/// </summary>
/// <param name="services">The silo's services.</param>
/// <param name="redis">The link, which this object closes.</param>
internal sealed class ProviderRecords(IServiceProvider services, LazyRedisLink redis) : IRecords, IAsyncDisposable, IDisposable
{
    private static readonly string[] Writing = ["EVAL", "EVALSHA", "HGET", "HSET", "HMSET"];

    // The provider keeps its first multiplexer, and a failover brings a new one.
    private readonly ConditionalWeakTable<IConnectionMultiplexer, Task<RawProvider>> _providers = [];
    private Connection? _connection;

    // The provider writes with that command, and a server with HSET.
    private volatile bool _lacksHmset;

    public RedisAddress Address => redis.Address;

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

    public ValueTask DisposeAsync() => redis.DisposeAsync();

    public void Dispose() => redis.Dispose();

    private async Task<T> RunAsync<T>(Func<RawProvider, Task<T>> command)
    {
        var connection = await ConnectOnceAsync().ConfigureAwait(false);
        return await connection.Link.RunAsync(RunOnAsync).ConfigureAwait(false);

        async Task<T> RunOnAsync(IDatabase database)
        {
            var starting = _providers.GetValue(database.Multiplexer, client => RawProvider.StartAsync(services, redis.ServiceId, client));
            var provider = await starting.ConfigureAwait(false);
            return await command(provider).ConfigureAwait(false);
        }
    }

    private async ValueTask<Connection> ConnectOnceAsync()
    {
        if (_connection is { } known)
        {
            return known;
        }

        var link = await redis.GetAsync().ConfigureAwait(false);
        Interlocked.CompareExchange(ref _connection, new(link, new(link, redis.ServiceId, TimeProvider.System)), null);
        return _connection;
    }

    private sealed record Connection(RedisLink Link, RedisRecords Records);
}
