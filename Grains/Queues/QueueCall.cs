using Throttle.Core.Failures;
using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Queues;

/// <summary>The call by which a silo resumes a queue.</summary>
internal static class QueueCall
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LastPause = TimeSpan.FromSeconds(10);

    /// <summary>Activates a queue, and returns once it has loaded its work.</summary>
    /// <returns>False if its silo has no room for the work. That silo then asks the index again.</returns>
    /// <exception cref="FailureException">The queue could not be loaded. It stays idle until the next call.</exception>
    /// <exception cref="ArgumentException">The queue has no rule.</exception>
    public static async Task<bool> WakeAsync(SiloContext silo, string queue, CancellationToken cancellationToken)
    {
        var reply = await silo.Grains.GetGrain<ILeakyBucketGrain>(queue).WakeAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
        return reply.Outcome == WorkOutcome.Failed ? throw new FailureException(Failure.Parse(reply.Reason)) : reply.Outcome != WorkOutcome.Full;
    }

    /// <summary>Wakes a queue independently of the caller's activation, which may end earlier.</summary>
    public static void WakeInBackground(SiloContext silo, string queue)
    {
        using (ExecutionContext.SuppressFlow())
        {
            Task.Run(() => WakeRepeatedlyAsync(silo, queue), CancellationToken.None).Ignore();
        }
    }

    /// <summary>A call can fail if it reaches an ending activation. After the last attempt, the regular check of the index takes over.</summary>
    private static async Task WakeRepeatedlyAsync(SiloContext silo, string queue)
    {
        for (var pause = FirstPause; ; pause *= 2)
        {
            try
            {
                await WakeAsync(silo, queue, CancellationToken.None);
                return;
            }
            catch (Exception e) when (e is not ArgumentException && pause <= LastPause && !silo.Draining.IsCancellationRequested)
            {
                await Task.Delay(pause, silo.RealTime, silo.Draining);
            }
        }
    }
}
