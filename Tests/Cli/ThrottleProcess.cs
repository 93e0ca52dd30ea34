namespace Throttle.Tests.Cli;

/// <summary>Starts the built command as a process of its own.</summary>
internal static class ThrottleProcess
{
    /// <summary>Starts it with these arguments.</summary>
    public static TestProcess Start(params string[] args)
    {
        var (program, arguments) = CommandOf(args);
        return TestProcess.Start(program, arguments);
    }

    /// <summary>Starts it with these arguments and a standard input to write to.</summary>
    public static TestProcess StartWithInput(params string[] args)
    {
        var (program, arguments) = CommandOf(args);
        return TestProcess.StartWithInput(program, arguments);
    }

    /// <summary>Starts it under a heap limit, on Unix.</summary>
    public static TestProcess StartWithHeap(long bytes, params string[] args)
    {
        var (program, arguments) = CommandOf(args);
        return TestProcess.Start("env", [$"DOTNET_GCHeapHardLimit=0x{bytes:X}", program, .. arguments]);
    }

    private static (string Program, string[] Arguments) CommandOf(string[] args)
    {
        // Nodes of several tests cannot all have the ports that they take unless told otherwise.
        foreach (var option in args is ["serve", ..] ? new[] { "--redis-port", "--grpc-port" }.Except(args, StringComparer.Ordinal).ToArray() : [])
        {
            args = [.. args, option, "0"];
        }

        args = [typeof(Throttle.Cli.Terminal).Assembly.Location, .. args];

        // A shell's background job ignores SIGINT, and so would every program that the tests start when they run as one.
        return OperatingSystem.IsLinux() ? ("env", ["--default-signal=INT,HUP", "dotnet", .. args]) : ("dotnet", args);
    }
}
