using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Throttle.Core.Buckets;
using Throttle.Core.Engine;
using Throttle.Core.Limiters;
using Throttle.Core.Prefetching;
using Throttle.Core.Rules;

namespace Throttle.Client.Buckets;

/// <summary>
/// Prefetches permits from buckets that this process asks often, so that most of these calls need no message. Unused permits go back when
/// nobody has asked for a while, and when the host stops.
/// </summary>
internal sealed class Prefetcher(IOptions<ThrottleClientOptions> options, [FromKeyedServices(TimeProviderNames.Grains)] TimeProvider time)
    : IHostedService, IDisposable
{
    private readonly PermitSupplies _supplies = new(time, options.Value.MaxPrefetch);
    private IBuckets? _buckets;

    /// <summary>Sets the buckets to ask.</summary>
    public void Use(IBuckets buckets) => _buckets = buckets;

    /// <summary>Answers a call without a message, if the bucket is asked often and permits were prefetched.</summary>
    public bool TryAcquire(KnownBucket bucket, in BucketCall call, out LimiterDecision decision)
    {
        decision = default;
        if (call.Permits == 0 || !_supplies.IsOpen)
        {
            return false;
        }

        var now = _supplies.Now;
        var prefetch = bucket.Prefetch ?? (bucket.IsAskedOften(now, call.Rule.Prefetch.Permits > 0) ? Start(bucket, call) : null);
        return prefetch?.TryAnswer(call, now, out decision) == true;
    }

    /// <summary>Learns from an answer that came from the bucket itself, if the bucket is asked often.</summary>
    /// <returns>The same answer.</returns>
    public Answer<LimiterDecision> Learn(KnownBucket bucket, long permits, in Answer<LimiterDecision> answer)
    {
        if (answer.IsAnswered)
        {
            bucket.Prefetch?.Learn(permits, answer.Value);
        }

        return answer;
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Returns all permits, after the last request and before the host leaves the cluster.</summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        try
        {
            await _supplies.StopAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // An open stream may have used up the host's time. The permits are on their way, and the silo stops later.
        }
    }

    public void Dispose() => _supplies.Dispose();

    /// <returns>The new prefetch; null if the rule does not allow one.</returns>
    private BucketPrefetch? Start(KnownBucket bucket, in BucketCall call)
    {
        if (!call.Rule.MayPrefetch())
        {
            return null;
        }

        var prefetch = new BucketPrefetch(_supplies, _buckets!, bucket, call);
        if (!bucket.TryReplace(null, prefetch))
        {
            return null;
        }

        _supplies.Add(prefetch);
        return prefetch;
    }
}
