using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Throttle.Silo.Stores;

/// <summary>
/// Writes the membership table back when the store has lost it, or has failed over to an older one. Orleans would ignore the older table for
/// ever, and the next silo to start would found a second cluster in it.
/// </summary>
internal sealed partial class RestoringMembershipTable(
    IMembershipTable inner, SharedStore store, ILocalSiloDetails self, Lazy<IClusterMembershipService> members, ILogger log) : IMembershipTable
{
    private const int MostRepairs = 5;

    // Running silos reconnect within two seconds, and read the table every second.
    private static readonly TimeSpan FoundingDelay = TimeSpan.FromSeconds(4);

    private readonly Lock _gate = new();
    private volatile MembershipTableData? _known;

    /// <summary>Registers the store's membership table, with this class around it.</summary>
    public static void AddTo(ISiloBuilder silo, SharedStore store)
    {
        store.AddClustering(silo);
        var table = silo.Services.Last(service => service.ServiceType == typeof(IMembershipTable));
        silo.Services.Remove(table);
        silo.Services.AddSingleton<IMembershipTable>(services => new RestoringMembershipTable(
            (IMembershipTable)(table.ImplementationFactory?.Invoke(services) ?? ActivatorUtilities.CreateInstance(services, table.ImplementationType!)),
            store,
            services.GetRequiredService<ILocalSiloDetails>(),
            new(services.GetRequiredService<IClusterMembershipService>),
            services.GetRequiredService<ILogger<RestoringMembershipTable>>()));
    }

    public async Task InitializeMembershipTable(bool tryInitTableVersion)
    {
        // After a failed start, the silo reads the table to mark itself dead while its services are disposed of. It can look up none by then.
        _ = members.Value;
        await inner.InitializeMembershipTableAsync(tryInitTableVersion, CancellationToken.None).ConfigureAwait(false);

        // An empty table is a new cluster, or one whose silos have not noticed the loss yet.
        if ((await ReadOrCreateAsync().ConfigureAwait(false)).Members.Count == 0)
        {
            await Task.Delay(FoundingDelay, TimeProvider.System).ConfigureAwait(false);
        }
    }

    public async Task<MembershipTableData> ReadAll()
    {
        for (var repairs = 0; repairs < MostRepairs; repairs++)
        {
            // In this order: a table that was read before the latest news would look like a loss.
            var known = _known is { } read ? MembershipRepair.Update(read, members.Value.CurrentSnapshot) : null;
            var stored = await ReadOrCreateAsync().ConfigureAwait(false);
            if (known is null || MembershipRepair.Plan(self.SiloAddress, known, stored, TimeProvider.System.GetUtcNow().UtcDateTime) is not var (version, rows))
            {
                Remember(stored);
                return stored;
            }

            await store.RestoreMembersAsync(self.ClusterId, stored.Version.Version, version, rows).ConfigureAwait(false);
            LogRestored(log, store.Address, stored.Version.Version, known.Version.Version);
        }

        throw new IOException($"{store.Address} keeps losing the membership table.");
    }

    public async Task<MembershipTableData> ReadRow(SiloAddress key)
    {
        var table = await ReadAll().ConfigureAwait(false);
        return table.TryGet(key) is { } row ? new(row, table.Version) : new(table.Version);
    }

    public Task<bool> InsertRow(MembershipEntry entry, TableVersion tableVersion) => inner.InsertRowAsync(entry, tableVersion, CancellationToken.None);

    public Task<bool> UpdateRow(MembershipEntry entry, string etag, TableVersion tableVersion) => inner.UpdateRowAsync(entry, etag, tableVersion, CancellationToken.None);

    public Task UpdateIAmAlive(MembershipEntry entry) => inner.UpdateIAmAliveAsync(entry, CancellationToken.None);

    public Task DeleteMembershipTableEntries(string clusterId) => inner.DeleteMembershipTableEntriesAsync(clusterId, CancellationToken.None);

    public Task CleanupDefunctSiloEntries(DateTimeOffset beforeDate) => inner.CleanupDefunctSiloEntriesAsync(beforeDate, CancellationToken.None);

    private async Task<MembershipTableData> ReadOrCreateAsync()
    {
        try
        {
            return await inner.ReadAllAsync(CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception)
        {
            // The providers have no exception of their own for a missing table. During an outage, this call fails with the reason.
            await store.CreateMembersAsync(self.ClusterId).ConfigureAwait(false);
            return await inner.ReadAllAsync(CancellationToken.None).ConfigureAwait(false);
        }
    }

    private void Remember(MembershipTableData stored)
    {
        lock (_gate)
        {
            if (_known is null || stored.Version.Version >= _known.Version.Version)
            {
                // Orleans changes the rows that it has read.
                _known = MembershipRepair.Copy(stored);
            }
        }
    }

    [LoggerMessage(1, LogLevel.Error, "{Store} has lost data: its membership table had version {Stored} after version {Known}. The silos write members, rules and overrides back, but buckets may be lost")]
    private static partial void LogRestored(ILogger log, StoreAddress store, int stored, int known);
}
