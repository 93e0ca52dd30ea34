using System.Runtime.CompilerServices;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Engine;
using Throttle.Core.Limiters;
using Throttle.Core.Prefetching;

namespace Throttle.Client.Buckets;

/// <summary>The permits that this process has prefetched from a bucket of the cluster.</summary>
/// <param name="all">The supplies of this process.</param>
/// <param name="buckets">The buckets to ask.</param>
/// <param name="bucket">The bucket.</param>
/// <param name="call">A call to it.</param>
internal sealed class BucketPrefetch(PermitSupplies all, IBuckets buckets, KnownBucket bucket, in BucketCall call)
    : PermitSupply(all, call.Rule)
{
    private StrongBox<BucketCall> _call = new(call);

    /// <summary>Answers a call, if it has the same rule. If its rule is newer, the prefetch ends.</summary>
    public bool TryAnswer(in BucketCall asked, long now, out LimiterDecision decision)
    {
        decision = default;
        return Follows(asked) && TryAnswer(asked.Permits, now, out decision);
    }

    protected override ValueTask<Answer<PrefetchResult>> RunAsync(PrefetchOp op) =>
        buckets.RunAsync(Volatile.Read(ref _call).Value, op, CancellationToken.None);

    protected override void Detach() => bucket.TryReplace(this, null);

    /// <summary>Continues under a caller's rules, if they are newer and the bucket's rule is the same.</summary>
    private bool Follows(in BucketCall asked)
    {
        var known = Volatile.Read(ref _call);
        if (ReferenceEquals(asked.Set, known.Value.Set))
        {
            return true;
        }

        if (asked.Set.Version < known.Value.Set.Version)
        {
            return false;
        }

        if (asked.Rule != known.Value.Rule)
        {
            _ = EndAsync();
            return false;
        }

        Interlocked.CompareExchange(ref _call, new(asked), known);
        return true;
    }
}
