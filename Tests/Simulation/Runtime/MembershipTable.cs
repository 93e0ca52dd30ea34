namespace Throttle.Tests.Simulation.Runtime;

/// <summary>The stored list of silos, from which a starting silo reads past losses.</summary>
internal sealed class MembershipTable(Silo silo) : IMembershipTable
{
    public Task<MembershipTableData> ReadAll() => Task.FromResult(new MembershipTableData(
        [.. silo.Cluster.Rows.Select(row => Tuple.Create(row, ""))], new((int)silo.Cluster.Members.Version.Value, "")));

    public Task InitializeMembershipTable(bool tryInitTableVersion) => throw new NotSupportedException();

    public Task DeleteMembershipTableEntries(string clusterId) => throw new NotSupportedException();

    public Task CleanupDefunctSiloEntries(DateTimeOffset beforeDate) => throw new NotSupportedException();

    public Task<MembershipTableData> ReadRow(SiloAddress key) => throw new NotSupportedException();

    public Task<bool> InsertRow(MembershipEntry entry, TableVersion tableVersion) => throw new NotSupportedException();

    public Task<bool> UpdateRow(MembershipEntry entry, string etag, TableVersion tableVersion) => throw new NotSupportedException();

    public Task UpdateIAmAlive(MembershipEntry entry) => throw new NotSupportedException();
}
