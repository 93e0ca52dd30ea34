namespace Throttle.Core.Time;

/// <summary>Marks a simulated clock that never jumps, so that a late timer means a stalled process, as on the system's clock.</summary>
internal interface IRealTime;
