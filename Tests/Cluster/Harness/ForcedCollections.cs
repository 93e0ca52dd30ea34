using System.Runtime.CompilerServices;
using HarmonyLib;

namespace Throttle.Tests.Cluster.Harness;

/// <summary>
/// Makes <see cref="GC.GetTotalMemory"/> collect nothing in this process. Orleans calls it whenever a silo starts, ignores the result, and has no
/// option against it. With hundreds of silos, those full collections would take a third of the suite's time. A test that measures memory
/// needs a process of its own.
/// </summary>
internal static class ForcedCollections
{
    [ModuleInitializer]
    internal static void Prevent()
    {
        try
        {
            var original = typeof(GC).GetMethod(nameof(GC.GetTotalMemory));
            new Harmony(nameof(ForcedCollections)).Patch(original, prefix: new HarmonyMethod(DoNotForce));
        }
        catch (Exception failure)
        {
            Console.Error.WriteLine($"The tests run more slowly, because Harmony does not work on this platform: {failure.Message}");
        }
    }

    private static void DoNotForce(ref bool forceFullCollection) => forceFullCollection = false;
}
