using System.Diagnostics;

namespace Throttle.Tests.Harness.Faults;

/// <summary>The effect of one fault on the buckets of one durability.</summary>
/// <param name="Event">The fault.</param>
/// <param name="Durability">The durability of the buckets.</param>
/// <param name="Offered">The requests.</param>
/// <param name="Admitted">The requests that buckets granted.</param>
/// <param name="Allowed">The requests that the rules allow in this time.</param>
/// <param name="StatedBeyond">The most permits of one key that the documents allow beyond its rule.</param>
/// <param name="Beyond">The most permits that one key was granted beyond its rule, in any interval.</param>
/// <param name="WronglyRefused">Refused requests for keys that were always below their limit.</param>
/// <param name="OnError">Requests that no bucket answered, so that <c>on-error</c> decided.</param>
/// <param name="NoAnswer">Requests without any answer.</param>
/// <param name="BackAfterSeconds">The time from the fault, or from its end, until the last request that no bucket answered.</param>
/// <param name="P99Milliseconds">The response time that 99 of 100 requests did not exceed.</param>
internal sealed record FaultFigures(
    string Event,
    string Durability,
    int Offered,
    int Admitted,
    int Allowed,
    double StatedBeyond,
    double Beyond,
    int WronglyRefused,
    int OnError,
    int NoAnswer,
    double BackAfterSeconds,
    double P99Milliseconds)
{
    /// <inheritdoc cref="Fault.MayLose"/>
    public string MayLose { get; init; } = "";

    /// <summary>The acknowledged writes that the store lacks at the end.</summary>
    public int Lost { get; init; }

    /// <summary>Counts the answers to a load.</summary>
    /// <param name="fault">The fault.</param>
    /// <param name="durability">The durability of the buckets to count.</param>
    /// <param name="asks">All requests of the load.</param>
    /// <param name="hurtAt">The timestamp of the fault. Earlier requests only warmed up the cluster, but the permits that they took count.</param>
    /// <param name="turnedAt">The timestamp of the fault, or of its end.</param>
    public static FaultFigures Of(Fault fault, string durability, IReadOnlyList<Ask> asks, long hurtAt, long turnedAt)
    {
        Ask[] all = [.. asks.Where(ask => string.Equals(ask.Key.Durability, durability, StringComparison.Ordinal))];
        Ask[] own = [.. all.Where(ask => ask.DueAt >= hurtAt)];
        var seconds = Stopwatch.GetElapsedTime(hurtAt, own.Max(ask => ask.AnsweredAt)).TotalSeconds;
        var allowed = LoadKey.Capacity + (int)(LoadKey.PerSecond * seconds);
        var lastFailure = own.Where(ask => ask.Outcome is Outcome.OnError or Outcome.NoAnswer && ask.DueAt > turnedAt).Select(ask => ask.DueAt).DefaultIfEmpty(turnedAt).Max();
        double[] latencies = [.. own.Select(ask => Stopwatch.GetElapsedTime(ask.DueAt, ask.AnsweredAt).TotalMilliseconds).Order()];
        return new(
            fault.Event,
            durability,
            own.Length,
            own.Count(ask => ask.Outcome == Outcome.Granted),
            own.GroupBy(ask => ask.Key).Sum(key => Math.Min(key.Count(), allowed)),
            fault.StatedBeyond(durability),
            all.GroupBy(ask => ask.Key).Max(MostBeyond),
            own.Count(ask => ask.Outcome == Outcome.Refused && !ask.Key.IsBusy),
            own.Count(ask => ask.Outcome == Outcome.OnError),
            own.Count(ask => ask.Outcome == Outcome.NoAnswer),
            Stopwatch.GetElapsedTime(turnedAt, lastFailure).TotalSeconds,
            latencies[(int)(0.99 * (latencies.Length - 1))]);
    }

    /// <summary>
    /// Returns the most permits beyond capacity + rate × T that a key was granted in any interval. A permit was granted at some instant between its
    /// request and its answer, so it counts only in intervals that contain both.
    /// </summary>
    private static double MostBeyond(IEnumerable<Ask> asks)
    {
        Ask[] granted = [.. asks.Where(ask => ask.Outcome == Outcome.Granted).OrderBy(ask => ask.AnsweredAt)];
        var most = 0.0;
        foreach (var start in granted.Select(ask => ask.SentAt))
        {
            var count = 0;
            foreach (var ask in granted.Where(ask => ask.SentAt >= start))
            {
                count++;
                most = Math.Max(most, count - LoadKey.Capacity - (LoadKey.PerSecond * Stopwatch.GetElapsedTime(start, ask.AnsweredAt).TotalSeconds));
            }
        }

        return most;
    }
}
