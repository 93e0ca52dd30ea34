namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>One way in.</summary>
/// <param name="Name">Its name in the table.</param>
/// <param name="Open">Creates the client side for one cell.</param>
/// <param name="Lacks">The abilities that it lacks, each with the reason.</param>
internal sealed record Column(string Name, Func<TableHosts, IWayIn> Open, params (Ability Ability, string Reason)[] Lacks)
{
    /// <summary>Chooses the engine that decides.</summary>
    public Func<TableHosts, ITableEngine> Engine { get; init; } = hosts => hosts.ClusterEngine;

    public bool NeedsRedis { get; init; }

    /// <summary>Returns the reason why a row cannot apply; null if it applies.</summary>
    public string? ReasonAgainst(Row row) =>
        Lacks.Where(lack => row.Needs.Contains(lack.Ability)).Select(lack => lack.Reason).FirstOrDefault();
}
