namespace Throttle.Tests.Simulation.Stories;

/// <summary>Two machines never reach each other again. The trouble ends when the cluster must have recovered.</summary>
internal sealed record BreakLink(long At, string Silo, string Other) : Fault(At, PartialFaults.RecoveryTicks)
{
    public override bool Do(Run run)
    {
        run.Cluster.BreakLink(Silo, Other);
        return true;
    }

    public override string ToString() => $"the link between {Silo} and {Other} breaks for good";
}
