using System.Runtime.CompilerServices;

namespace Throttle.Server.Hosting;

/// <summary>
/// Runs short work on the thread that has read it from the socket, instead of a thread of the pool. This saves two changes of threads for each
/// request. Longer work must leave this thread first, because other connections wait for it.
/// </summary>
internal static class SocketThreads
{
    // .NET reads this variable once, when the process uses its first socket.
    private const string Variable = "DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS";

    /// <summary>Whether the process runs work on the threads of its sockets.</summary>
    public static bool AreUsed => Environment.GetEnvironmentVariable(Variable) == "1";

    /// <summary>
    /// Lets the whole process use these threads, unless the variable is already set. Call it before the first socket, and only in a program
    /// whose code is all prepared for it.
    /// </summary>
    public static void Use()
    {
        if (Environment.GetEnvironmentVariable(Variable) is null)
        {
            Environment.SetEnvironmentVariable(Variable, "1");
        }
    }

    /// <summary>Moves the caller that awaits the result to a thread of the pool, unless it already has one.</summary>
    public static ConfiguredTaskAwaitable LeaveAsync() => Task.CompletedTask.ConfigureAwait(
        Thread.CurrentThread.IsThreadPoolThread ? ConfigureAwaitOptions.None : ConfigureAwaitOptions.ForceYielding);
}
