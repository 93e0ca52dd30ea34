namespace Throttle.Grains.Lifecycle;

/// <summary>
/// Stops a silo whose start has failed. Orleans leaves its parts running, and its grain directory would keep a processor busy until the process ends.
/// </summary>
/// <remarks>This must wait for the disposal. Orleans' silo is disposed of first, and would wait for ever if its parts had been stopped without it.</remarks>
internal sealed class FailedStart(SiloLife life) : IAsyncDisposable
{
    private ILifecycleObserver? _silo;
    private bool _isStopped;

    public void Watch(ISiloLifecycle lifecycle) => _silo = lifecycle as ILifecycleObserver;

    public void NoteStop() => _isStopped = true;

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_isStopped || _silo is null)
        {
            return;
        }

        if (life.Phase == SiloPhase.Starting && _silo is GuardedLifecycle lifecycle)
        {
            lifecycle.SkipDeadRow();
        }

        await _silo.OnStop(new CancellationToken(canceled: true)).ConfigureAwait(false);
    }
}
