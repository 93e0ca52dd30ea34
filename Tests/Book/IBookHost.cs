using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.Testing.Book;

/// <summary>An engine that the account book checks, with its clock and its faults. A host ignores the faults that it cannot have.</summary>
public interface IBookHost
{
    DateTimeOffset Now { get; }

    /// <summary>Returns the services of one of the processes. The process of caller 0 never crashes.</summary>
    (IThrottle Throttle, IRules Rules, TimeProvider Clock) ProcessOf(int caller);

    /// <summary>Changes rules or overrides, and completes when every process has the change.</summary>
    Task EditAsync(Func<IRules, Task> edit);

    /// <summary>Erases a customer, with its overrides.</summary>
    Task EraseAsync(string key);

    /// <summary>Lets at least this time pass, in which the engine does its background work.</summary>
    Task PassAsync(TimeSpan time);

    /// <summary>Ends one of the servers, and completes when the engine serves all keys again.</summary>
    /// <returns>Whether the server's memory was lost.</returns>
    Task<bool> RestartAsync(int server, bool isCrash);

    /// <summary>Stops all processes, and starts new ones whose clocks are behind.</summary>
    /// <returns>Whether this host can do that.</returns>
    Task<bool> SetClockBackAsync(TimeSpan time) => Task.FromResult(false);

    /// <summary>Makes a backup that reads the rules before some steps and the buckets after them. All processes then start anew on that backup.</summary>
    /// <returns>Whether this host can do that. If not, the steps do not run.</returns>
    Task<bool> RestoreAsync(Func<Task> duringBackup) => Task.FromResult(false);

    /// <summary>Starts a fault.</summary>
    /// <returns>Whether this host can have the fault.</returns>
    bool Begin(Trouble trouble);

    /// <summary>Ends the fault. It may be called several times.</summary>
    Task MendAsync();
}
