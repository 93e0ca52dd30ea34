using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Storage;
using Throttle.Grains.Stores;
using Throttle.Grains.Upkeep;
using Throttle.Silo.Data;
using Throttle.Silo.Stores;

namespace Throttle.Silo.Backups;

/// <summary>A store that a command uses without a silo: a data folder, or a service in Redis or PostgreSQL.</summary>
internal sealed record OfflineStore(string? Folder, StoreAddress? Address = null, string ServiceId = "throttle")
{
    /// <summary>The codec for programs without a silo.</summary>
    public static RecordCodec Codec => field ??= new(Serializer, other: null);

    public static Serializer Serializer => field ??= new ServiceCollection()
        .AddSerializer(types => types.AddAssembly(typeof(BucketRecord).Assembly).AddAssembly(typeof(LimitWire).Assembly))
        .BuildServiceProvider().GetRequiredService<Serializer>();

    /// <summary>Reads the store, which servers may use meanwhile. A folder is read as of one instant.</summary>
    public async Task<T> ReadAsync<T>(Func<IRecords, Task<T>> read, CancellationToken cancellationToken)
    {
        if (Folder is null)
        {
            await using var shared = await SharedStore.ConnectAsync(Address!, ServiceId, mayCreate: false, cancellationToken).ConfigureAwait(false);
            return await read(shared).ConfigureAwait(false);
        }

        var files = DatabaseFiles.In(Folder);
        try
        {
            files.RequireContent(hadRules: false);
            var snapshot = files.Exists ? new FolderSnapshot(files) : throw new IOException($"'{files.Path}' does not exist.");
            return await snapshot.ReadAsync(read, cancellationToken).ConfigureAwait(false);
        }
        catch (InvalidDataException e)
        {
            throw new IOException(DataFolder.Describe(Folder, e), e);
        }
    }

    /// <summary>Changes the store, unless a server uses it. A missing folder is created.</summary>
    /// <param name="change">The change.</param>
    /// <param name="mayCreate">Whether PostgreSQL gets Throttle's tables if it has none.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<T> ChangeAsync<T>(Func<IRecords, Task<T>> change, bool mayCreate, CancellationToken cancellationToken)
    {
        if (Folder is not null)
        {
            using var folder = DataFolder.Open(Folder);
            return await change(folder.Records).ConfigureAwait(false);
        }

        await using var shared = await SharedStore.ConnectAsync(Address!, ServiceId, mayCreate, cancellationToken).ConfigureAwait(false);
        await shared.RollCall.RequireNoSiloAsync(cancellationToken).ConfigureAwait(false);
        return await change(shared).ConfigureAwait(false);
    }
}
