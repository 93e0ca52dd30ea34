using System.Collections.Concurrent;

namespace Throttle.Tests.Cluster.Applications;

/// <summary>The work that an application does when it is allowed. A test can pause it, to act while permits are held.</summary>
internal sealed class GuardedWork
{
    private readonly ConcurrentDictionary<string, bool> _started = new(StringComparer.Ordinal);

    /// <summary>All work waits for this task.</summary>
    public Task Pause { get; set; } = Task.CompletedTask;

    public bool HasStarted(string key) => _started.ContainsKey(key);

    public async Task<bool> RunAsync(string key)
    {
        _started[key] = true;
        await Pause;
        return true;
    }
}
