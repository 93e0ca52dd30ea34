namespace Throttle.Grains.Membership;

/// <summary>Replaces real time for <see cref="ClusterContact"/>, where the network is simulated too.</summary>
internal sealed record ContactClock(TimeProvider Time);
