using Microsoft.Extensions.Hosting;
using Throttle.Grains;

namespace Throttle.Replicas;

/// <summary>Receives everything that would end the process of a server. It ends only the private silo, and leaves the signals alone.</summary>
internal sealed class SiloEnd : IFatalErrorHandler, IServerSteps, IHostLifetime
{
    private readonly TaskCompletionSource _due = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile string? _fatal;

    /// <summary>Completes when the silo must be replaced.</summary>
    public Task Due => _due.Task;

    /// <summary>The reason why the silo may not even hand its buckets over; null if it may.</summary>
    public string? Fatal => _fatal;

    public bool IsUnexpected(Exception exception) => true;

    public void OnFatalException(object? sender = null, string? context = null, Exception? exception = null)
    {
        var isDead = context?.Contains("I am dead", StringComparison.OrdinalIgnoreCase) == true;
        _fatal ??= isDead
            ? "The other replicas have declared this one dead, because it did not answer them"
            : $"The silo of this replica cannot go on ({context ?? exception?.Message})";
        _due.TrySetResult();
    }

    public void Stop() => _due.TrySetResult();

    /// <summary><see cref="Reachability"/> has checked them before the silo was built.</summary>
    public Task CheckMembersAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void ReportRules()
    {
    }

    public Task FlushRuleFileAsync() => Task.CompletedTask;

    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
