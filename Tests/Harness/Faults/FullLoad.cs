using System.Diagnostics;

namespace Throttle.Tests.Harness.Faults;

/// <summary>
/// Keeps all processors of the machine busy with requests. Silos that are slow, but alive, must not be declared dead. One that was ends its process.
/// </summary>
internal static class FullLoad
{
    /// <summary>The number of callers. Each sends the next request as soon as it has an answer.</summary>
    public const int Callers = 64;

    /// <summary>Runs the load.</summary>
    public static async Task<FullLoadFigures> RunAsync(TimeSpan time)
    {
        using var cluster = await FaultCluster.StartAsync(LoadKey.Rules, movesClocks: false);
        using var balancer = new LoadBalancer(cluster.Silos.Select(silo => silo.Endpoint));
        await balancer.WaitUntilAllAreReadyAsync();
        await using var caller = new HttpCaller(balancer);
        var start = Stopwatch.GetTimestamp();
        var outcomes = await Task.WhenAll(Enumerable.Range(0, Callers).Select(async first =>
        {
            var counts = new long[Enum.GetValues<Outcome>().Length];
            for (var i = first; Stopwatch.GetElapsedTime(start) < time; i++)
            {
                counts[(int)await caller.AskAsync(LoadKey.All[i % LoadKey.All.Count])]++;
            }

            return counts;
        }));
        var seconds = Stopwatch.GetElapsedTime(start).TotalSeconds;
        return new(
            seconds,
            outcomes.Sum(counts => counts.Sum()) / seconds,
            outcomes.Sum(counts => counts[(int)Outcome.OnError] + counts[(int)Outcome.NoAnswer]),
            cluster.Silos.Count(silo => silo.HasEnded));
    }
}
