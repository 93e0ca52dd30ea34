namespace Throttle.Tests.Simulation.Checks;

/// <summary>Permits that a caller received. They were granted at some instant between its request and the answer.</summary>
internal readonly record struct Admission(long SentAt, long AnsweredAt, long Permits)
{
    /// <summary>Whether the caller was willing to wait, so that the bucket may have reserved the permits.</summary>
    public bool MayHaveWaited { get; init; }
}
