namespace Throttle.Grains;

/// <summary>Makes every transition of this silo's <see cref="SiloPhase"/>. Safe for concurrent use.</summary>
/// <remarks><see cref="Lifecycle.SiloSteps"/> says when they happen.</remarks>
internal sealed class SiloLife
{
    private readonly Lock _gate = new();

    // They are never disposed of: they have no timers, and a silo may still stop while its services are disposed of.
    private readonly CancellationTokenSource _draining = new();
    private readonly CancellationTokenSource _withoutTable = new();
    private volatile SiloPhase _phase;

    public SiloPhase Phase => _phase;

    /// <summary>Cancelled from <see cref="SiloPhase.Draining"/> on.</summary>
    public CancellationToken Draining => _draining.Token;

    /// <summary>Cancelled when the stop no longer waits for the membership table.</summary>
    public CancellationToken WithoutTable => _withoutTable.Token;

    /// <summary>Lets the stop end without the membership table. The other silos enter this one's death later.</summary>
    public void GiveUpTable() => _withoutTable.CancelAsync().Ignore();

    /// <summary>Moves on to a phase, unless the silo is past it.</summary>
    public void Enter(SiloPhase phase) => EnterAsync(phase).Ignore();

    /// <summary>Like <see cref="Enter"/>, but completes only when waiting calls have been told of a drain.</summary>
    public Task EnterAsync(SiloPhase phase)
    {
        lock (_gate)
        {
            if (phase > _phase)
            {
                _phase = phase;
            }

            return _phase >= SiloPhase.Draining ? _draining.CancelAsync() : Task.CompletedTask;
        }
    }
}
