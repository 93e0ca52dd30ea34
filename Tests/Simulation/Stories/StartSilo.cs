namespace Throttle.Tests.Simulation.Stories;

/// <summary>A further silo joins the cluster.</summary>
internal sealed record StartSilo(long At, string Silo) : Step(At)
{
    /// <summary>How much further the clock of its machine is ahead, in ticks.</summary>
    public long ClockOffset { get; init; }

    public override bool Do(Run run)
    {
        var isNew = run.Find(Silo) is null;
        run.Cluster.ClockOffset += ClockOffset;
        run.Start(Silo);
        run.Cluster.ClockOffset -= ClockOffset;
        return isNew;
    }

    public override string ToString() => $"{Silo} joins";
}
