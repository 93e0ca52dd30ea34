using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Throttle.Client;
using Throttle.Core.Engine;
using Throttle.Core.Time;
using Throttle.Grains.Ownership;
using Throttle.Grains.Snapshots;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Lifecycle;

/// <summary>Stops the silo if its host does not, and gives that stop a time-out of its own.</summary>
/// <remarks>It is created with the host. It resolves the silo's services later, so their faults still end the start.</remarks>
internal sealed class StopGuard(IServiceProvider services, SiloLife life, ContactClock? clock = null)
{
    private static readonly TimeSpan LongestStop = TimeSpan.FromSeconds(30);

    // A start often fails because of the store, and must then report that soon.
    private static readonly TimeSpan LongestGoodbye = TimeSpan.FromSeconds(5);

    public TimeProvider Time { get; } = clock?.Time ?? TimeProvider.System;

    /// <summary>Whether the silo has joined, and its stop has not begun.</summary>
    public bool IsSiloActive => life.Phase == SiloPhase.Active;

    public TimeSpan TimeForBuckets => HandoverTime.Of(services.GetRequiredService<OwnedBuckets>().CountToHandOver);

    /// <summary>Stops the silo in whatever phase it is, or waits for a stop that has begun.</summary>
    public async Task StopSiloAsync()
    {
        if (life.Phase == SiloPhase.Starting)
        {
            return;
        }

        var isJoining = life.Phase == SiloPhase.Joining;
        var longest = (isJoining ? LongestGoodbye : LongestStop) + TimeForBuckets;
        using var timeout = new CancellationTokenSource(Timeouts.OfStep(longest, Time), Time);
        if (isJoining)
        {
            await GiveUpJoinAsync(timeout.Token).ConfigureAwait(false);
        }
        else
        {
            await services.GetRequiredService<Silo>().StopAsync(timeout.Token).ConfigureAwait(false);
        }
    }

    /// <summary>Orleans refuses to stop a silo that is not active. <see cref="FailedStart"/> ends its other parts later.</summary>
    private async Task GiveUpJoinAsync(CancellationToken cancellationToken)
    {
        await life.EnterAsync(SiloPhase.Leaving).ConfigureAwait(false);

        // Orleans writes the silo's row before it starts the storage providers.
        var reached = services.GetRequiredService<ISiloLifecycle>().HighestCompletedStage;
        if (reached < ServiceLifecycleStage.ApplicationServices
            && GrainStorage.Of(services) is ILifecycleParticipant<ISiloLifecycle> provider)
        {
            var lifecycle = new SiloLifecycleSubject(NullLogger<SiloLifecycleSubject>.Instance);
            provider.Participate(lifecycle);
            await lifecycle.OnStart(cancellationToken).WaitAsync(cancellationToken).ConfigureAwait(false);
        }

        await services.GetRequiredService<SiloStop>().GiveUpJoinAsync(cancellationToken).ConfigureAwait(false);
    }
}
