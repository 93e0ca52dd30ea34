using System.ComponentModel;
using System.Runtime.InteropServices;

namespace Throttle.Server.RuleFiles;

/// <summary>
/// Determines the type of a file before it is opened, because opening a pipe waits for a writer, and reading some devices never ends. This
/// works on Linux and macOS. On other systems, every path counts as a regular file.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class UnixFile
{
    // The layout of Linux' struct statx is the same on every processor.
    private const int StatxBytes = 256;
    private const int ModeAt = 28;
    private const int DeviceAt = 128;
    private const int CurrentFolder = -100;
    private const uint TypeAndMode = 3;
    private const int TypeMask = 0xF000;
    private const int Pipe = 0x1000;
    private const int CharacterDevice = 0x2000;

    // The struct stat of macOS with 64-bit inodes. It is smaller than statx.
    private const int MacModeAt = 4;
    private const int MacDeviceAt = 24;

    private static readonly string[] EndlessDevices = ["/dev/zero", "/dev/full", "/dev/random", "/dev/urandom"];

    /// <summary>Whether a path is a pipe, directly or through symbolic links. False if the path does not exist.</summary>
    public static bool IsPipe(string path) => Stat(path) is { Type: Pipe };

    /// <summary>Whether a path is a device that never ends, such as <c>/dev/zero</c>, <c>/dev/full</c> and <c>/dev/random</c>.</summary>
    public static bool IsEndless(string path) =>
        Stat(path) is { Type: CharacterDevice } file && Array.Exists(EndlessDevices, device => Stat(device) == file);

    private static (int Type, ulong Device)? Stat(string path)
    {
        if (OperatingSystem.IsLinux())
        {
            return StatOnLinux(path);
        }

        return OperatingSystem.IsMacOS() ? StatOnMac(path) : null;
    }

    private static (int Type, ulong Device)? StatOnLinux(string path)
    {
        var buffer = new byte[StatxBytes];
        try
        {
            if (Statx(CurrentFolder, path, 0, TypeAndMode, buffer) != 0)
            {
                return null;
            }
        }
        catch (EntryPointNotFoundException)
        {
            // The C library is older than 2018 and does not have this function.
            return null;
        }

        return (BitConverter.ToUInt16(buffer, ModeAt) & TypeMask, BitConverter.ToUInt64(buffer, DeviceAt));
    }

    private static (int Type, ulong Device)? StatOnMac(string path)
    {
        var buffer = new byte[StatxBytes];
        var isIntel = RuntimeInformation.ProcessArchitecture == Architecture.X64;
        var result = isIntel ? IntelMacStat(path, buffer) : ArmMacStat(path, buffer);
        if (result != 0)
        {
            return null;
        }

        return (BitConverter.ToUInt16(buffer, MacModeAt) & TypeMask, BitConverter.ToUInt32(buffer, MacDeviceAt));
    }

    [DllImport("libc", EntryPoint = "stat$INODE64")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int IntelMacStat([MarshalAs(UnmanagedType.LPUTF8Str)] string path, [Out] byte[] buffer);

    [DllImport("libc", EntryPoint = "stat")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int ArmMacStat([MarshalAs(UnmanagedType.LPUTF8Str)] string path, [Out] byte[] buffer);

    [DllImport("libc", EntryPoint = "statx")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Statx(int folder, [MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags, uint mask, [Out] byte[] buffer);
}
