using Microsoft.Extensions.Logging;
using Throttle.Grains.MemberTables;
using Throttle.Grains.Storage;
using Throttle.Grains.Stores;
using Throttle.Persistence.Redis;

namespace Throttle.Silo.Stores;

/// <summary>A connection to the store of a cluster, which holds its records and its membership table.</summary>
internal abstract class SharedStore(StoreAddress address, IMemberRows members) : IRecords, IMemberStore, IAsyncDisposable
{
    public StoreAddress Address => address;

    public IMemberRows Members => members;

    public RollCall RollCall => new(this, TimeProvider.System);

    /// <summary>Connects once.</summary>
    /// <param name="address">The store.</param>
    /// <param name="serviceId">The service whose records are used.</param>
    /// <param name="mayCreate">Whether to create the tables of a store that needs some. Otherwise a store without them refuses.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="IOException">The store cannot be reached, or refuses (<see cref="StoreRefusedException"/>).</exception>
    public static async Task<SharedStore> ConnectAsync(StoreAddress address, string serviceId, bool mayCreate, CancellationToken cancellationToken) =>
        address is PostgresAddress postgres
            ? await PostgresStore.OpenAsync(postgres, serviceId, mayCreate, cancellationToken).ConfigureAwait(false)
            : await RedisStore.OpenAsync((RedisAddress)address, serviceId).WaitAsync(cancellationToken).ConfigureAwait(false);

    public abstract Task<RawRecord?> ReadAsync(RecordName name);

    public abstract Task<string?> WriteAsync(RecordName name, string? expected, byte[] value);

    public abstract Task<bool> DeleteAsync(RecordName name, string expected);

    public abstract Task<RecordPage> ScanAsync(RecordName? prefix, string? cursor, int count);

    public virtual Task<string?> FindRiskAsync(bool mustBeDurable) => Task.FromResult<string?>(null);

    public virtual Task KeepAsync(IReadOnlyList<RawRecord> records) => Task.CompletedTask;

    /// <summary>Returns a fault that names the rights without which no silo can join, or null. Orleans would try for minutes.</summary>
    public virtual Task<string?> FindMissingRightsAsync() => Task.FromResult<string?>(null);

    /// <summary>Sets the log for failures of the connection's background loops. A server connects before it has a log.</summary>
    public virtual void LogTo(ILogger log)
    {
    }

    public abstract ValueTask DisposeAsync();
}
