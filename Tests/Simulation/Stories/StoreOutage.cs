namespace Throttle.Tests.Simulation.Stories;

/// <summary>No silo reaches the store or the membership table for a while.</summary>
internal sealed record StoreOutage(long At, long For) : Fault(At, For)
{
    public override bool Do(Run run)
    {
        run.Cluster.Network.IsStorageDown = true;
        run.After(For, "the store is back", () => run.Cluster.Network.IsStorageDown = false);
        return true;
    }

    public override string ToString() => $"the store is down for {Run.Seconds(For)}";
}
