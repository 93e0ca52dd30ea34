using Throttle.Core.Time;

namespace Throttle.Testing;

/// <summary>A clock with late timers, which the product takes for the system's clock in a process that stalls.</summary>
public sealed class StallingTime : LateTimeProvider, IRealTime;
