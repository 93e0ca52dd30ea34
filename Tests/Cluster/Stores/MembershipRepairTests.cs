using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using Throttle.Grains.MemberTables;

namespace Throttle.Tests.Cluster.Stores;

/// <summary>A table is its version, and for each silo a letter and a status. The silo that looks at it is a.</summary>
public sealed class MembershipRepairTests
{
    [Theory]
    [InlineData("4 aActive bActive", "4 aActive bActive", null)]
    [InlineData("4 aActive bActive", "6 aActive bDead cJoining", null)]
    [InlineData("5 aActive bDead", "5 aActive", null)]
    [InlineData("4 aActive bActive", "5 aActive", null)]
    [InlineData("4 aActive bActive", "5 aDead bActive", null)]
    [InlineData("4 aActive bActive", "5 bActive", null)]
    [InlineData("2 bActive", "0", null)]
    [InlineData("7 aActive bActive cDead", "0", "9 aActive bActive cDead")]
    [InlineData("4 aActive bActive", "3 aActive bJoining", "6 bActive")]
    [InlineData("5 aActive bActive", "4 aActive bActive", "7")]
    [InlineData("4 aActive bActive", "3 cActive dJoining", "6 aActive bActive cDead dDead")]
    [InlineData("2 aActive", "2 cActive", "4 aActive cDead")]
    [InlineData("5 aActive bDead", "6 aActive bActive", "8 bDead")]
    [InlineData("6 aActive bActive cActive", "5 aDead bActive", "8 cActive")]
    public void Plan_RestoresLostRowsAndRevivesNobody(string known, string stored, string? written)
    {
        var plan = MembershipRepair.Plan(Silo('a'), Table(known), Table(stored), DateTime.UnixEpoch);

        Assert.Equal(written, plan is var (version, rows) ? Text(version, rows) : null);
    }

    [Theory]
    [InlineData(4, "4 aActive bActive")]
    [InlineData(5, "5 aActive bDead")]
    public void Update_WithGossip_TakesOnlyNewerNews(int version, string expected)
    {
        ClusterMember[] heard = [new(Silo('a'), SiloStatus.Active, "a"), new(Silo('b'), SiloStatus.Dead, "b")];

        var table = MembershipRepair.Update(Table("4 aActive bActive"), new(heard.ToImmutableDictionary(member => member.SiloAddress), new(version)));

        Assert.Equal(expected, Text(table.Version.Version, table.Members.Select(member => member.Item1)));
    }

    private static SiloAddress Silo(char letter) => SiloAddress.New(IPAddress.Loopback, letter, 1);

    private static string Text(int version, IEnumerable<MembershipEntry> rows) => $"{version}{string.Concat(rows.Select(row => $" {row.SiloName}{row.Status}"))}";

    private static MembershipTableData Table(string text) => new(
        [.. text.Split(' ')[1..].Select(row => Tuple.Create(new MembershipEntry { SiloAddress = Silo(row[0]), SiloName = row[..1], Status = Enum.Parse<SiloStatus>(row[1..]) }, ""))],
        new(int.Parse(text.Split(' ')[0], CultureInfo.InvariantCulture), ""));
}
