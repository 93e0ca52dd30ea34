using Throttle.Core.Failures;
using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Queues;

/// <summary>The call by which a silo resumes a queue.</summary>
internal static class QueueCall
{
    /// <summary>Activates a queue, and returns once it has loaded its work.</summary>
    /// <returns>False if its silo has no room for the work. That silo then asks the index again.</returns>
    /// <exception cref="FailureException">The queue could not be loaded. It stays idle until the next call.</exception>
    /// <exception cref="ArgumentException">The queue has no rule.</exception>
    public static async Task<bool> WakeAsync(SiloContext silo, string queue, CancellationToken cancellationToken)
    {
        var reply = await silo.Grains.GetGrain<ILeakyBucketGrain>(queue).WakeAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
        return reply.Outcome == WorkOutcome.Failed ? throw new FailureException(Failure.Parse(reply.Reason)) : reply.Outcome != WorkOutcome.Full;
    }
}
