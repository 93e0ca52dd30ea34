namespace Throttle.Tests.Simulation.Stories;

/// <summary>A silo is stopped in good order. Another one starts in its place after a while.</summary>
internal sealed record StopSilo(long At, string Silo, long For) : Fault(At, For)
{
    public override bool Do(Run run)
    {
        // Orleans runs the stop of a silo only once.
        if (run.SiloAt(Silo) is not { IsStopping: false } silo)
        {
            return false;
        }

        _ = run.Cluster.Timeline.WatchAsync(StopAsync());
        run.After(For, $"a new silo starts as {Silo}", () => run.Start(Silo));
        return true;

        // A silo whose stop outlasts its pause gets no successor, unless it was the last one.
        async Task StopAsync()
        {
            await silo.StopAsync();
            if (run.Cluster.Timeline.Now > At + For && !run.Cluster.Alive.Any())
            {
                run.After(0, $"a new silo starts as {Silo}", () => run.Start(Silo));
            }
        }
    }

    public override string ToString() => $"{Silo} is stopped, and starts again after {Run.Seconds(For)}";
}
