namespace Throttle.Core.Time;

/// <summary>
/// Every time-out whose end changes an answer passes through this class. In production it returns its argument. Throttle's own tests set a
/// floor for their processes, so that a slow machine fails none of them.
/// </summary>
internal static class Timeouts
{
    /// <summary>The name under which <see cref="AppContext"/> has the floor of <see cref="OfCall"/>, as a <see cref="TimeSpan"/>.</summary>
    public const string CallFloorName = "Throttle.Tests.CallTimeout";

    /// <summary>The same for <see cref="OfStep"/>.</summary>
    public const string StepFloorName = "Throttle.Tests.StepTimeout";

    private static readonly TimeSpan CallFloor = AppContext.GetData(CallFloorName) as TimeSpan? ?? TimeSpan.MinValue;
    private static readonly TimeSpan StepFloor = AppContext.GetData(StepFloorName) as TimeSpan? ?? TimeSpan.MinValue;

    /// <summary>Returns the time-out of a caller's whole call.</summary>
    /// <param name="timeout">The time-out in production.</param>
    /// <param name="time">The clock that measures it; null for real time. A virtual clock has no floor.</param>
    public static TimeSpan OfCall(TimeSpan timeout, TimeProvider? time = null) => AtLeast(CallFloor, timeout, time);

    /// <summary>Returns the time-out of one step, such as a write or a question to another silo.</summary>
    /// <inheritdoc cref="OfCall" path="/param"/>
    public static TimeSpan OfStep(TimeSpan timeout, TimeProvider? time = null) => AtLeast(StepFloor, timeout, time);

    private static TimeSpan AtLeast(TimeSpan floor, TimeSpan timeout, TimeProvider? time) =>
        timeout >= floor || time is VirtualTimeProvider ? timeout : floor;
}
