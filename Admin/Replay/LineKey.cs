namespace Throttle.Server.Replay;

/// <summary>Orders lines by their instant, and lines of the same instant by their number.</summary>
/// <param name="At">In ticks.</param>
/// <param name="Number">From 1.</param>
public readonly record struct LineKey(long At, long Number) : IComparable<LineKey>
{
    /// <inheritdoc/>
    public int CompareTo(LineKey other) => At != other.At ? At.CompareTo(other.At) : Number.CompareTo(other.Number);
}
