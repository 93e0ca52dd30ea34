using System.Globalization;

namespace Throttle.Grains.MemberTables;

/// <summary>Builds and copies the rows of a membership table.</summary>
internal static class MemberRow
{
    /// <summary>Returns a table whose version guards every row.</summary>
    public static MembershipTableData TableOf(int version, IEnumerable<MembershipEntry> rows)
    {
        var tag = version.ToString(CultureInfo.InvariantCulture);
        return new([.. rows.Select(row => Tuple.Create(row, tag))], new(version, tag));
    }

    /// <summary>All times of a row are UTC, but Orleans does not always say so.</summary>
    public static DateTime AsUtc(DateTime time) => DateTime.SpecifyKind(time, DateTimeKind.Utc);

    public static MembershipEntry With(this MembershipEntry row, SiloStatus status, DateTime aliveAt) => new()
    {
        SiloAddress = row.SiloAddress,
        Status = status,
        SuspectTimes = [.. row.SuspectTimes ?? []],
        ProxyPort = row.ProxyPort,
        HostName = row.HostName,
        SiloName = row.SiloName,
        RoleName = row.RoleName,
        StartTime = row.StartTime,
        IAmAliveTime = aliveAt,
    };

    /// <summary>Returns a table that later changes of these rows do not affect.</summary>
    public static MembershipTableData Copy(MembershipTableData table) =>
        TableOf(table.Version.Version, table.Members.Select(member => member.Item1.With(member.Item1.Status, member.Item1.IAmAliveTime)));
}
