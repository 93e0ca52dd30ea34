namespace Throttle.Grains.Membership;

/// <summary>
/// Stops a silo whose start has failed. Orleans leaves its parts running, and its grain directory would keep a processor busy until the process ends.
/// </summary>
/// <remarks>This must wait for the disposal. Orleans' silo is disposed of first, and would wait for ever if its parts had been stopped without it.</remarks>
internal sealed class FailedStart : ILifecycleParticipant<ISiloLifecycle>, IAsyncDisposable
{
    private ILifecycleObserver? _silo;
    private bool _isStopped;

    /// <inheritdoc/>
    public void Participate(ISiloLifecycle lifecycle)
    {
        _silo = lifecycle as ILifecycleObserver;
        lifecycle.Subscribe(nameof(FailedStart), ServiceLifecycleStage.First, _ => Task.CompletedTask, _ =>
        {
            _isStopped = true;
            return Task.CompletedTask;
        });
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (!_isStopped)
        {
            await (_silo?.OnStop(new CancellationToken(canceled: true)) ?? Task.CompletedTask).ConfigureAwait(false);
        }
    }
}
