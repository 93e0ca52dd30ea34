using Throttle.Grains.Outages;
using Throttle.Grains.Shards;
using Throttle.Grains.Snapshots;

namespace Throttle.Grains.Lifecycle;

/// <summary>
/// Ends the start of an application's silo that waits in vain because of its own fault. It is a member already, but nobody can read
/// its health yet, so no supervisor would stop it.
/// </summary>
internal sealed class FaultyStart(SiloContext silo, FaultWatch faults, Rebalancer rebalancer, SiloStop stop)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>Waits for a step of the start.</summary>
    /// <exception cref="OrleansConfigurationException">The fault came first. The silo has handed its buckets over.</exception>
    public async Task WaitAsync(Task step)
    {
        await Task.WhenAny(step, faults.Unhealthy).ConfigureAwait(false);
        if (step.IsCompleted)
        {
            await step.ConfigureAwait(false);
            return;
        }

        // After a failed start, Orleans gives the stop no time.
        step.Ignore();
        using var patience = new CancellationTokenSource(Patience, silo.RealTime);
        await rebalancer.HandOverAsync(patience.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await stop.StopAsync(patience.Token).ConfigureAwait(false);
        var fault = await faults.Unhealthy.ConfigureAwait(false);
        throw new OrleansConfigurationException(fault.Sentence);
    }
}
