using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Throttle.Grains.Membership;
using Throttle.Grains.Stores;

namespace Throttle.Grains.MemberTables;

/// <summary>
/// A membership table that is written back when the store has lost it, or has failed over to an older one. Orleans would ignore
/// the older table for ever, and the next silo to start would found a second cluster in it.
/// </summary>
internal sealed partial class RestoringMembershipTable(
    IMemberStore store,
    JoinSettings settings,
    ILocalSiloDetails self,
    ClusterMembershipOptions options,
    MembershipTiming timing,
    TimeProvider time,
    Lazy<IClusterMembershipService> members,
    Func<SiloAddress, Task<SiloDetailsWire?>> ask,
    ILogger log) : IMembershipTable
{
    private const int MostRepairs = 5;

    private static readonly TimeSpan CallPatience = TimeSpan.FromSeconds(3);

    private readonly Lock _gate = new();
    private volatile MembershipTableData? _known;

    /// <summary>Registers the table and its heartbeat, in the registered <see cref="IMemberStore"/>.</summary>
    public static void AddTo(IServiceCollection silo, JoinSettings settings)
    {
        silo.TryAddSingleton<MemberWatch>();
        silo.AddSingleton<IMembershipTable>(services => new RestoringMembershipTable(
            services.GetRequiredService<IMemberStore>(),
            settings,
            services.GetRequiredService<ILocalSiloDetails>(),
            services.GetRequiredService<IOptions<ClusterMembershipOptions>>().Value,
            services.GetRequiredService<IOptions<MembershipTiming>>().Value,
            services.GetRequiredKeyedService<TimeProvider>(TimeProviderNames.Membership),
            new(services.GetRequiredService<IClusterMembershipService>),
            other => services.GetRequiredService<SiloAgents>().AskAsync(other, agent => agent.GetDetailsAsync(), CallPatience, CancellationToken.None),
            services.GetRequiredService<ILogger<RestoringMembershipTable>>()));
    }

    public Task InitializeMembershipTable(bool tryInitTableVersion) => InitializeMembershipTableAsync(tryInitTableVersion, CancellationToken.None);

    public async Task InitializeMembershipTableAsync(bool tryInitTableVersion, CancellationToken cancellationToken = default)
    {
        // After a failed start, the silo reads the table to mark itself dead while its services are disposed of. It can look up none by then.
        _ = members.Value;

        for (var began = time.GetTimestamp(); ; await Task.Delay(ServerRows.SignInterval, time, cancellationToken).ConfigureAwait(false))
        {
            try
            {
                await AwaitMembersAsync(cancellationToken).ConfigureAwait(false);
                return;
            }
            catch (IOException e) when (e is not StoreRefusedException && time.GetElapsedTime(began) < options.MaxJoinAttemptTime)
            {
                // The others could give no sign during the outage either, so the watch begins again.
            }
        }
    }

    public async Task<MembershipTableData> ReadAll()
    {
        for (var repairs = 0; repairs < MostRepairs; repairs++)
        {
            // In this order: a table that was read before the latest news would look like a loss.
            var known = _known is { } read ? MembershipRepair.Update(read, members.Value.CurrentSnapshot) : null;
            var stored = await ReadOrCreateAsync().ConfigureAwait(false);
            if (known is null || MembershipRepair.Plan(self.SiloAddress, known, stored, time.GetUtcNow().UtcDateTime) is not var (version, rows))
            {
                Remember(stored);
                return stored;
            }

            await store.Members.WriteAsync(self.ClusterId, stored.Version.Version, version, rows).ConfigureAwait(false);
            LogRestored(log, store.Address, stored.Version.Version, known.Version.Version);
        }

        throw new IOException($"{store.Address} keeps losing the membership table.");
    }

    public async Task<MembershipTableData> ReadRow(SiloAddress key)
    {
        var table = await ReadAll().ConfigureAwait(false);
        return table.TryGet(key) is { } row ? new(row, table.Version) : new(table.Version);
    }

    public Task<bool> InsertRow(MembershipEntry entry, TableVersion tableVersion) => WriteRowAsync(entry, tableVersion, mustExist: false);

    public Task<bool> UpdateRow(MembershipEntry entry, string etag, TableVersion tableVersion) =>
        WriteRowAsync(entry, tableVersion, mustExist: true);

    public Task UpdateIAmAlive(MembershipEntry entry) => store.Members.ConfirmAsync(self.ClusterId, entry.SiloAddress, entry.IAmAliveTime);

    public Task DeleteMembershipTableEntries(string clusterId) => throw new NotSupportedException("A silo never deletes its membership table.");

    public async Task CleanupDefunctSiloEntries(DateTimeOffset beforeDate)
    {
        foreach (var (row, _) in (await ReadOrCreateAsync().ConfigureAwait(false)).Members)
        {
            // The votes tell a joining silo when this one was lost.
            var latest = (row.SuspectTimes ?? []).Select(vote => vote.Item2).Append(row.IAmAliveTime).Append(row.StartTime).Max();
            if (row.Status == SiloStatus.Dead && latest < beforeDate.UtcDateTime)
            {
                await store.Members.RemoveAsync(self.ClusterId, row.SiloAddress).ConfigureAwait(false);
            }
        }
    }

    /// <summary>The version alone does not tell whether a row exists, because it stays the same when a dead row is cleaned up.</summary>
    private async Task<bool> WriteRowAsync(MembershipEntry entry, TableVersion next, bool mustExist)
    {
        var table = await store.Members.ReadAsync(self.ClusterId).ConfigureAwait(false);
        var exists = table?.TryGet(entry.SiloAddress) is not null;
        if (exists != mustExist)
        {
            return false;
        }

        if (entry.SiloAddress.Equals(self.SiloAddress))
        {
            entry = entry.With(entry.Status, entry.IAmAliveTime);
            ServerRows.Mark(entry);
        }

        return await store.Members.WriteAsync(self.ClusterId, next.Version - 1, next.Version, [entry]).ConfigureAwait(false);
    }

    private async Task AwaitMembersAsync(CancellationToken cancellationToken)
    {
        // An empty table is a new cluster, or one whose silos have not noticed the loss yet.
        if ((await ReadOrCreateAsync().ConfigureAwait(false)).Members.Count == 0)
        {
            await Task.Delay(timing.FoundingDelay, time, cancellationToken).ConfigureAwait(false);
            return;
        }

        await new RollCall(store, time) { Settings = settings }.AwaitMembersAsync(
            self.SiloAddress,
            self.ClusterId,
            options,
            new(ask, time),
            (silos, outcome) => LogSilent(log, silos, outcome),
            cancellationToken).ConfigureAwait(false);
    }

    private async Task<MembershipTableData> ReadOrCreateAsync()
    {
        try
        {
            if (await store.Members.ReadAsync(self.ClusterId).ConfigureAwait(false) is { } table)
            {
                return table;
            }
        }
        catch (StoreRefusedException)
        {
            // PostgreSQL may have lost its schema. Otherwise the next calls fail with the reason.
        }

        await store.Members.CreateAsync(self.ClusterId).ConfigureAwait(false);
        return await store.Members.ReadAsync(self.ClusterId).ConfigureAwait(false) ?? throw new IOException($"{store.Address} keeps losing the membership table.");
    }

    private void Remember(MembershipTableData stored)
    {
        lock (_gate)
        {
            if (_known is null || stored.Version.Version >= _known.Version.Version)
            {
                // Orleans changes the rows that it has read.
                _known = MemberRow.Copy(stored);
            }
        }
    }

    [LoggerMessage(2, LogLevel.Warning, "The membership table lists silos at {Silos}, which give no sign of life in this store. {Outcome}")]
    private static partial void LogSilent(ILogger log, string silos, string outcome);

    [LoggerMessage(1, LogLevel.Error, "{Store} has lost data: its membership table had version {Stored} after version {Known}. The silos write members, rules and overrides back, but buckets may be lost")]
    private static partial void LogRestored(ILogger log, StoreAddress store, int stored, int known);
}
