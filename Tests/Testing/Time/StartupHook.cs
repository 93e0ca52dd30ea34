using Throttle.Core.Time;
using Throttle.Testing;

/// <summary>
/// Gives the product the time-outs of <see cref="Patience"/> in this process, whatever its options say. Each suite calls it, and .NET calls it in
/// the programs of a <see cref="TestProcess"/>. .NET requires this name, without a namespace.
/// </summary>
internal static class StartupHook
{
    public static void Initialize()
    {
        AppContext.SetData(Timeouts.CallFloorName, Patience.OfCall);
        AppContext.SetData(Timeouts.StepFloorName, Patience.OfStep);
    }
}
