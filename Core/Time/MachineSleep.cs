using System.Runtime.InteropServices;

namespace Throttle.Core.Time;

/// <summary>Measures the time for which the machine has been suspended. .NET's timestamps leave it out on Linux and macOS.</summary>
internal static class MachineSleep
{
    private const int LinuxBootTime = 7;
    private const int MacMonotonicRaw = 4;
    private const long NanosecondsPerTick = 100;

    /// <summary>Returns the ticks since an arbitrary start; null on a system whose timestamps count sleep, or that does not tell.</summary>
    public static Func<long>? Meter { get; } = CreateMeter();

    private static Func<long>? CreateMeter()
    {
        if (!OperatingSystem.IsLinux() && !OperatingSystem.IsMacOS())
        {
            return null;
        }

        var clock = OperatingSystem.IsLinux() ? LinuxBootTime : MacMonotonicRaw;
        try
        {
            return GetTime(clock, out _) == 0 ? () => Read(clock) : null;
        }
        catch (TypeLoadException)
        {
            // The system has no such library or function.
            return null;
        }
    }

    private static long Read(int clock)
    {
        _ = GetTime(clock, out var sinceBoot);
        var awake = TimeProvider.System.GetElapsedTime(0);
        return (sinceBoot.Seconds * Ticks.PerSecond) + (sinceBoot.Nanoseconds / NanosecondsPerTick) - awake.Ticks;
    }

    [DllImport("libc", EntryPoint = "clock_gettime")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int GetTime(int clock, out TimeSpec time);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct TimeSpec(nint Seconds, nint Nanoseconds);
}
