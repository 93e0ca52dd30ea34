namespace Throttle.Grains.Shards;

/// <summary>
/// Decides how many shards move at once. Small steps delay few callers. But a slow store or a busy silo delays each step alike, whatever its size,
/// so a slow step is followed by a larger one.
/// </summary>
/// <param name="Least">The number of shards in a step while steps are fast.</param>
/// <param name="Most">The most shards in a step.</param>
/// <param name="PerSecond">The rate that larger steps try to keep.</param>
internal sealed record HandoverPace(int Least, int Most, int PerSecond)
{
    /// <summary>After a start, a join or a crash, requests matter more than the handover.</summary>
    public static HandoverPace Background { get; } = new(Least: 2, Most: 64, PerSecond: 128);

    /// <summary>All shards leave within 16 s, about half of the shortest time that a stop has by default.</summary>
    public static HandoverPace Stop { get; } = new(Least: 64, Most: int.MaxValue, PerSecond: 256);

    /// <summary>Returns the steps. A step lasts until the caller asks for the next one.</summary>
    /// <param name="shards">Read only as far as the current step.</param>
    /// <param name="most">A further bound on a step, 1 or more.</param>
    /// <param name="time">Measures the steps.</param>
    public IEnumerable<T[]> Split<T>(IEnumerable<T> shards, int most, TimeProvider time)
    {
        var (step, size) = (new List<T>(), Least);
        foreach (var shard in shards)
        {
            step.Add(shard);
            if (step.Count >= Math.Min(size, most))
            {
                var began = time.GetTimestamp();
                yield return [.. step];
                step.Clear();
                size = (int)Math.Clamp(time.GetElapsedTime(began).TotalSeconds * PerSecond, Least, Most);
            }
        }

        if (step.Count > 0)
        {
            yield return [.. step];
        }
    }
}
