namespace Throttle.Client;

/// <summary>
/// Replaces real time for the contact with other machines, in the simulation and in tests of its time-outs. An application's own
/// <see cref="TimeProvider"/> never does, because a fake one would hold up the start.
/// </summary>
internal sealed record ContactClock(TimeProvider Time);
