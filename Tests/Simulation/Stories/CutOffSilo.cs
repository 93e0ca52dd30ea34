namespace Throttle.Tests.Simulation.Stories;

/// <summary>A silo cannot reach the others for a while. If they declared it dead, it ends itself afterwards, and another one starts.</summary>
internal sealed record CutOffSilo(long At, string Silo, long For) : Fault(At, For)
{
    /// <inheritdoc cref="Runtime.Silo.KeepsStorage"/>
    public bool KeepsStorage { get; init; }

    public override bool Do(Run run)
    {
        if (run.SiloAt(Silo) is not { } silo)
        {
            return false;
        }

        silo.KeepsStorage = KeepsStorage;
        run.Cluster.CutOff(silo);
        run.After(For, $"{Silo} reaches the others again", () => run.Cluster.Reconnect(silo));
        run.After(For + (5 * TimeSpan.TicksPerSecond), $"{Silo} starts again, if it has ended", () => run.Start(Silo));
        return true;
    }

    public override string ToString() => $"{Silo} cannot reach the other silos for {Run.Seconds(For)}{(KeepsStorage ? ", but reaches storage" : "")}";
}
