using Orleans.Configuration;
using Throttle.Core.Time;
using static Throttle.Grains.Membership.ServerRows;

namespace Throttle.Grains.MemberTables;

/// <summary>Finds out whether the silos in a membership table use this store, before Orleans would gossip to them.</summary>
/// <remarks>
/// A copy of a store lists the silos of the original, which may well be alive. Only a silo that uses this store changes its row here. Servers do so
/// every <see cref="SignInterval"/>; other silos and earlier releases do at an interval that the table does not tell.
/// </remarks>
internal sealed class RollCall(IMemberStore store, TimeProvider time)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    // The times in the table are by other clocks, and silos need this long to follow a failover. So even an old row is watched for this time.
    private static readonly TimeSpan LeastWatch = TimeSpan.FromSeconds(15);

    // Orleans' default interval between signs, which other silos are taken to have. The longest --alive-interval is ten minutes.
    private static readonly TimeSpan UsualInterval = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan LongestInterval = TimeSpan.FromMinutes(10);

    public JoinSettings Settings { get; init; } = JoinSettings.OfServer;

    private string LockedOut => "They are running, so they may have lost access to the store, as after a new password. "
        + $"Restore their access, or stop them. If the store is a copy, use another {Settings.ClusterId}";

    private DateTime Now => time.GetUtcNow().UtcDateTime;

    /// <summary>Returns once a listed silo has given a sign of life in this store, or all of them are marked dead. A silo calls this before it joins.</summary>
    /// <param name="self">The joining silo.</param>
    /// <param name="clusterId">Its cluster.</param>
    /// <param name="options">Its interval between signs, which the others should share, and the longest wait.</param>
    /// <param name="silent">Calls the silos.</param>
    /// <param name="report">Receives the silent silos, and a sentence on what follows.</param>
    /// <param name="cancellationToken">Ends the start.</param>
    /// <exception cref="OrleansConfigurationException">The longest wait is over.</exception>
    public async Task AwaitMembersAsync(
        SiloAddress self, string clusterId, ClusterMembershipOptions options, SilentSilos silent, Action<string, string> report,
        CancellationToken cancellationToken)
    {
        var interval = options.IAmAliveTablePublishTimeout;
        string? reported = null;
        for (Watch? watch = null; ; await Task.Delay(Pause, time, cancellationToken).ConfigureAwait(false))
        {
            var (version, listed) = await ReadAsync(clusterId).ConfigureAwait(false);
            var others = listed.FindAll(row => !row.SiloAddress.Endpoint.Equals(self.Endpoint));
            watch ??= new(others, time);
            var isLate = watch.Elapsed >= options.MaxJoinAttemptTime;
            var areSilent = others.TrueForAll(row => IsGone(row, watch, interval));
            if (others.Count == 0 || watch.HasSign(others) || others.Exists(row => MaySignLater(row, watch, interval, isLate && !areSilent)))
            {
                return;
            }

            // After a crash of the whole cluster, each silo that returns clears its own former row, so that the others need not wait for it.
            var isOver = areSilent && !silent.MayBeMembers(others);
            var names = string.Join(", ", others.Select(row => row.SiloAddress.Endpoint));
            var gone = listed.FindAll(row => others.Contains(row) ? isOver : row.SiloAddress.Generation < self.Generation);
            if (gone.Count > 0 && await MarkDeadAsync(clusterId, version, gone, self).ConfigureAwait(false) && isOver)
            {
                report(names, "They have crashed, or the store is a copy. This silo starts without them");
                return;
            }

            var areLockedOut = areSilent && !silent.UseAnotherStore && silent.AreAnswering(others);
            if (isLate)
            {
                throw NoSign(names, options.MaxJoinAttemptTime, areLockedOut);
            }

            if (areSilent || watch.Elapsed > SignInterval * 2)
            {
                await silent.AskAsync(others).ConfigureAwait(false);
                Report(names, areLockedOut ? LockedOut : "Waiting for them");
            }
        }

        void Report(string names, string outcome)
        {
            if (outcome != reported)
            {
                reported = outcome;
                report(names, outcome);
            }
        }
    }

    /// <summary>Counts the silos of this service, in any cluster, that are not dead and may still run.</summary>
    /// <remarks>A wrong verdict costs only a restart at a join, but data here. So the silence must be longer.</remarks>
    public async Task<int> CountRecentAsync() => (await ReadAllAsync().ConfigureAwait(false)).SelectMany(table => table.Rows)
        .Count(row => Now - row.IAmAliveTime < (IsServer(row) ? 3 * UsualInterval : LongestInterval + (2 * UsualInterval)));

    /// <summary>Makes sure that no silo uses the store. A silent server is marked dead, so that it ends if it was only paused.</summary>
    /// <exception cref="IOException">A silo may still run.</exception>
    public async Task RequireNoSiloAsync(CancellationToken cancellationToken)
    {
        var tables = await ReadAllAsync().ConfigureAwait(false);
        var (watch, silos) = (new Watch(tables.SelectMany(table => table.Rows), time), await CountRecentAsync().ConfigureAwait(false));
        while (silos == 0 && tables.Exists(table => table.Rows.Exists(row => watch.Elapsed < WatchFor(row))))
        {
            await Task.Delay(Pause, time, cancellationToken).ConfigureAwait(false);
            tables = await ReadAllAsync().ConfigureAwait(false);
            silos = tables.Where(table => watch.HasSign(table.Rows)).Sum(table => table.Rows.Count);
        }

        foreach (var (clusterId, version, rows) in tables.Where(table => silos == 0 && table.Rows.Exists(IsServer)))
        {
            silos += await MarkDeadAsync(clusterId, version, rows.FindAll(IsServer), voter: null).ConfigureAwait(false) ? 0 : rows.Count;
        }

        if (silos > 0)
        {
            throw InUse(silos);
        }
    }

    public IOException InUse(int silos) => new(FormattableString.Invariant(
        $"{store.Address} has active silos ({silos}). Stop them first. A server that has crashed counts for 90 s; an own silo, or a server before 0.3.0, for 11 minutes."));

    /// <summary>A join must not fail because the next sign of an own silo comes too late. Orleans then asks that silo itself.</summary>
    private static bool MaySignLater(MembershipEntry row, Watch watch, TimeSpan interval, bool isLate) =>
        !IsServer(row) && (isLate || (interval > UsualInterval && watch.SilenceOf(row) < 3 * interval));

    private static TimeSpan WatchFor(MembershipEntry row) => IsServer(row) ? LeastWatch : LeastWatch + UsualInterval;

    /// <summary>Whether a joining silo may mark a row dead. A short interval makes servers give their signs more often, but not other silos.</summary>
    private static bool IsGone(MembershipEntry row, Watch watch, TimeSpan interval) => IsServer(row)
        ? watch.Elapsed >= 3 * interval || (watch.Elapsed >= WatchFor(row) && watch.SilenceOf(row) >= 2 * LeastWatch)
        : watch.Elapsed >= WatchFor(row) && watch.SilenceOf(row) >= 3 * UsualInterval;

    private OrleansConfigurationException NoSign(string silos, TimeSpan longest, bool areLockedOut)
    {
        var advice = areLockedOut
            ? LockedOut
            : $"If they have crashed, or if the store is a copy, use another {Settings.ClusterId} or a longer {Settings.Timeout}";
        var time = Durations.Format(longest.Ticks);
        return new($"The silos at {silos} have given no sign of life in {store.Address} for {time} ({Settings.Timeout}). {advice}.");
    }

    private async Task<(int Version, List<MembershipEntry> Rows)> ReadAsync(string clusterId) => await store.Members.ReadAsync(clusterId).ConfigureAwait(false) is { } table
        ? (table.Version.Version, [.. table.Members.Select(member => member.Item1).Where(row => row.Status != SiloStatus.Dead)])
        : (0, []);

    private async Task<List<(string ClusterId, int Version, List<MembershipEntry> Rows)>> ReadAllAsync()
    {
        var tables = new List<(string, int, List<MembershipEntry>)>();
        foreach (var clusterId in await store.Members.ListClustersAsync().ConfigureAwait(false))
        {
            var (version, rows) = await ReadAsync(clusterId).ConfigureAwait(false);
            tables.Add((clusterId, version, rows));
        }

        return tables;
    }

    /// <summary>The vote tells later silos that the buckets in memory were lost by now.</summary>
    private Task<bool> MarkDeadAsync(string clusterId, int version, List<MembershipEntry> rows, SiloAddress? voter)
    {
        var dead = rows.ConvertAll(row => row.With(SiloStatus.Dead, row.IAmAliveTime));
        dead.ForEach(row => row.AddSuspector(voter ?? row.SiloAddress, Now));
        return store.Members.WriteAsync(clusterId, version, version + 1, dead);
    }

    /// <summary>The rows as they were when the watch began.</summary>
    private sealed class Watch(IEnumerable<MembershipEntry> first, TimeProvider time)
    {
        private readonly HashSet<(SiloAddress, DateTime)> _signs = [.. first.Select(row => (row.SiloAddress, row.IAmAliveTime))];
        private readonly long _began = time.GetTimestamp();

        public TimeSpan Elapsed => time.GetElapsedTime(_began);

        public bool HasSign(List<MembershipEntry> rows) => rows.Exists(row => !_signs.Contains((row.SiloAddress, row.IAmAliveTime)));

        public TimeSpan SilenceOf(MembershipEntry row) => time.GetUtcNow().UtcDateTime - row.IAmAliveTime is var age && age > Elapsed ? age : Elapsed;
    }
}
