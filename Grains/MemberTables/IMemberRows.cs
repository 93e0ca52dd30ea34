namespace Throttle.Grains.MemberTables;

/// <summary>The membership tables of one service, in the layout that Orleans' provider for the store reads. A failure is an <see cref="IOException"/>.</summary>
internal interface IMemberRows
{
    /// <summary>Returns the ids of the clusters that have a table.</summary>
    Task<IReadOnlyCollection<string>> ListClustersAsync();

    /// <summary>Creates an empty table, unless the cluster has one.</summary>
    Task CreateAsync(string clusterId);

    /// <summary>Reads a table as of one instant; null if there is none.</summary>
    Task<MembershipTableData?> ReadAsync(string clusterId);

    /// <summary>Writes rows and the version of a table in one step, if the table has the expected version.</summary>
    /// <returns>Whether it had.</returns>
    Task<bool> WriteAsync(string clusterId, int expected, int version, IReadOnlyList<MembershipEntry> rows);

    /// <summary>Sets the time of a silo's last sign of life, if the silo has a row. The version stays.</summary>
    Task ConfirmAsync(string clusterId, SiloAddress silo, DateTime aliveAt);

    /// <summary>Removes the row of a silo. The version stays.</summary>
    Task RemoveAsync(string clusterId, SiloAddress silo);
}
