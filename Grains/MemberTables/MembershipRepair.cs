namespace Throttle.Grains.MemberTables;

/// <summary>Decides whether a membership table has lost writes, and which rows repair it. A silo's status only ever advances, so the later one wins.</summary>
internal static class MembershipRepair
{
    /// <summary>Returns the rows and the version to write; null if the table is in order.</summary>
    /// <param name="self">This silo.</param>
    /// <param name="known">The latest table that this silo knew before it read the stored one.</param>
    /// <param name="stored">The stored table.</param>
    /// <param name="now">The time.</param>
    public static (int Version, MembershipEntry[] Rows)? Plan(SiloAddress self, MembershipTableData known, MembershipTableData stored, DateTime now)
    {
        // A newer table without this silo is in order: the others have declared it dead and removed its row. Orleans then ends the process.
        var (isNewer, isListed) = (stored.Version.Version > known.Version.Version, stored.TryGet(self) is not null);
        if (known.TryGet(self) is null || (isNewer && !isListed))
        {
            return null;
        }

        var lost = known.Members.Select(member => member.Item1)
            .Where(row => stored.TryGet(row.SiloAddress) is { } found ? found.Item1.Status < row.Status : !isNewer && row.Status != SiloStatus.Dead)
            .ToList();
        if (lost.Count == 0 && stored.Version.Version >= known.Version.Version)
        {
            return null;
        }

        // Silos that joined a table without this one are a second cluster. They yield, because the first one has the rules and the buckets.
        var strangers = stored.Members.Select(member => member.Item1).Where(row => !isListed && row.Status != SiloStatus.Dead && known.TryGet(row.SiloAddress) is null);
        lost.AddRange(known.Members.Select(member => member.Item1).Where(row => row.Status == SiloStatus.Dead && stored.TryGet(row.SiloAddress) is null));

        // The gap in the versions tells the grain directory that it has missed a view.
        return (
            Math.Max(known.Version.Version, stored.Version.Version) + 2,
            [.. lost.Select(row => row.Status == SiloStatus.Dead ? row : row.With(row.Status, now)), .. strangers.Select(row => row.With(SiloStatus.Dead, now))]);
    }

    /// <summary>Adds the changes that a silo has heard of since it read a table.</summary>
    public static MembershipTableData Update(MembershipTableData read, ClusterMembershipSnapshot heard) => heard.Version.Value <= read.Version.Version
        ? read
        : MemberRow.TableOf((int)heard.Version.Value, read.Members.Select(member => member.Item1).Select(
            row => row.With(heard.Members.GetValueOrDefault(row.SiloAddress)?.Status ?? SiloStatus.Dead, row.IAmAliveTime)));
}
