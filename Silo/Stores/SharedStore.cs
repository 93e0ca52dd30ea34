using Throttle.Grains.Storage;
using Throttle.Server.Hosting;

namespace Throttle.Silo.Stores;

/// <summary>A connection to the store of a cluster, which holds its records and its membership table.</summary>
internal abstract class SharedStore(StoreAddress address) : IRecords, IAsyncDisposable
{
    /// <summary>Three times the default interval between a silo's signs of life.</summary>
    protected static readonly TimeSpan LongestSilence = TimeSpan.FromSeconds(90);

    public StoreAddress Address => address;

    /// <summary>Connects once, and creates the schema if the store needs one.</summary>
    /// <exception cref="IOException">The store cannot be reached, or refuses (<see cref="StoreRefusedException"/>).</exception>
    public static async Task<SharedStore> ConnectAsync(StoreAddress address, string serviceId, CancellationToken cancellationToken) => address is PostgresAddress postgres
        ? await PostgresStore.OpenAsync(postgres, serviceId, cancellationToken).ConfigureAwait(false)
        : await RedisStore.OpenAsync((RedisAddress)address, serviceId).WaitAsync(cancellationToken).ConfigureAwait(false);

    public abstract Task<RawRecord?> ReadAsync(RecordName name);

    public abstract Task<string?> WriteAsync(RecordName name, string? expected, byte[] value);

    public abstract Task<bool> DeleteAsync(RecordName name, string expected);

    public abstract Task<RecordPage> ScanAsync(RecordName? prefix, string? cursor, int count);

    /// <summary>Counts the silos of this service, in any cluster, that are not dead and have recently given a sign of life.</summary>
    public abstract Task<int> CountActiveSilosAsync();

    /// <summary>Registers Orleans' membership provider for this store.</summary>
    public abstract void AddClustering(ISiloBuilder silo);

    /// <summary>Creates an empty membership table, unless the cluster has one.</summary>
    public abstract Task CreateMembersAsync(string clusterId);

    /// <summary>Writes rows and the version of the membership table in one step. It does nothing unless the table has the expected version.</summary>
    public abstract Task RestoreMembersAsync(string clusterId, int expected, int version, IReadOnlyList<MembershipEntry> rows);

    public abstract ValueTask DisposeAsync();

    /// <summary>Returns a failure that names the store. It has no inner exception, which could quote a key.</summary>
    protected static IOException FailureOf(StoreAddress store, string reason, bool isRefusal = false)
    {
        var message = $"{store} cannot be used: {Passwords.Hide(reason).TrimEnd('.')}.";
        return isRefusal ? new StoreRefusedException(message) : new IOException(message);
    }
}
