namespace Throttle.Core.Time;

/// <summary>Marks a simulated clock that runs by itself. As on the system's clock, a late timer means a stalled process.</summary>
internal interface IRealTime;
