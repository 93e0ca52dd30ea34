namespace Throttle.Tests.Simulation.Stories;

/// <summary>A further silo joins the cluster.</summary>
internal sealed record StartSilo(long At, string Silo) : Step(At)
{
    public override bool Do(Run run)
    {
        var isNew = run.Find(Silo) is null;
        run.Start(Silo);
        return isNew;
    }

    public override string ToString() => $"{Silo} joins";
}
