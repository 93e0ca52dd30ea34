namespace Throttle.Tests.Simulation.Stories;

/// <summary>A supervisor kills a silo that is stopping.</summary>
internal sealed record KillDuringStop(long At, string Silo) : Fault(At, For: 0)
{
    public override bool Do(Run run)
    {
        if (run.Find(Silo) is not Silo silo || run.Cluster.Members.GetSiloStatus(silo.Address) != SiloStatus.ShuttingDown)
        {
            return false;
        }

        run.Cluster.Crash(silo);
        run.After(TimeSpan.TicksPerSecond, $"a new silo starts as {Silo}", () => run.Start(Silo));
        return true;
    }

    public override string ToString() => $"{Silo} is killed during its stop";
}
