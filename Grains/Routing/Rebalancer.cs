using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Throttle.Grains.Membership;
using Throttle.Grains.Ownership;

namespace Throttle.Grains.Routing;

/// <summary>Moves live buckets to the silo on which they belong after the members have changed, a few at a time, by Orleans' migration.</summary>
/// <remarks>
/// Orleans drops the state of a migration that fails. So each step first checks that its target answers, and a stopping silo lets the others
/// finish their steps to it before it refuses activations.
/// </remarks>
internal sealed class Rebalancer(
    OwnedBuckets owned,
    SiloAgents agents,
    SiloDrain drain,
    ILocalSiloDetails self,
    IOptions<BucketGrainOptions> options,
    [FromKeyedServices(TimeProviderNames.Messaging)] TimeProvider time) : ILifecycleParticipant<ISiloLifecycle>
{
    private const int BucketsOfStep = 256;
    private static readonly TimeSpan LongestStep = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly HashSet<SiloAddress> _stopping = [];
    private Task _step = Task.CompletedTask;

    public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe(nameof(Rebalancer), ServiceLifecycleStage.Active, StartAsync, StopAsync);

    /// <summary>Moves no more buckets to a silo, and completes when none is on its way.</summary>
    /// <returns>Whether the last step has ended in time.</returns>
    public async Task<bool> ExcludeAsync(SiloAddress silo)
    {
        Task step;
        lock (_gate)
        {
            _stopping.IntersectWith(agents.ActiveSilos);
            _stopping.Add(silo);
            step = _step;
        }

        await step.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return step.IsCompletedSuccessfully;
    }

    private Task StartAsync(CancellationToken cancellationToken)
    {
        WatchAsync(drain.Token).Ignore();
        return Task.CompletedTask;
    }

    private Task StopAsync(CancellationToken cancellationToken) => cancellationToken.IsCancellationRequested
        ? Task.CompletedTask
        : agents.AskAsync(agents.ActiveSilos.Except([self.SiloAddress]), agent => agent.ExcludeAsync(self.SiloAddress), cancellationToken);

    private async Task WatchAsync(CancellationToken stopping)
    {
        for (SiloAddress[] balanced = [self.SiloAddress]; ;)
        {
            var silos = agents.ActiveSilos;
            await Task.Delay(options.Value.RebalanceInterval, time, stopping).ConfigureAwait(false);
            if (!balanced.SequenceEqual(silos) && IsSettled(silos) && await MoveAllAsync(silos, stopping).ConfigureAwait(false))
            {
                balanced = silos;
            }
        }
    }

    private bool IsSettled(SiloAddress[] silos) =>
        silos.SequenceEqual(agents.ActiveSilos) && silos.Contains(self.SiloAddress) && owned.IsOpen;

    /// <returns>Whether every bucket was asked to move.</returns>
    private async Task<bool> MoveAllAsync(SiloAddress[] silos, CancellationToken stopping)
    {
        var strays = owned.Tables
            .SelectMany(table => table.Buckets.Select(bucket => (table.Owner, bucket.Key, Bucket: bucket.Value, Home: BucketPlacement.HomeOf(table.Owner, bucket.Key, silos))))
            .Where(stray => !stray.Bucket.IsAsleep && !stray.Home.Equals(self.SiloAddress))

            // The buckets of one client move together.
            .OrderBy(stray => stray.Key, StringComparer.Ordinal).ThenBy(stray => stray.Owner, StringComparer.Ordinal);
        foreach (var step in strays.Chunk(BucketsOfStep))
        {
            var answers = await agents.AskAsync<long?>(
                step.Select(stray => stray.Home).Distinct(), async agent => await agent.GetRulesVersionAsync().ConfigureAwait(false), stopping).ConfigureAwait(false);
            lock (_gate)
            {
                if (answers.Contains(null) || stopping.IsCancellationRequested || !IsSettled(silos) || _stopping.Overlaps(silos))
                {
                    return false;
                }

                _step = Task.WhenAll(step.Select(stray => stray.Bucket.MoveAsync(stray.Home))).WaitAsync(LongestStep, time, CancellationToken.None);
            }

            await _step.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return true;
    }
}
