namespace Throttle.Tests.Simulation.Stories;

/// <summary>One machine never reaches the store again. The trouble ends when the cluster must have recovered.</summary>
internal sealed record LoseStore(long At, string Silo) : Fault(At, PartialFaults.RecoveryTicks)
{
    public override bool Do(Run run)
    {
        run.Cluster.Network.CutFromStorage(Silo);
        return true;
    }

    public override string ToString() => $"{Silo} loses the store for good";
}
