using Throttle.Core;

namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>Knows whether the end of a lease is on its way. A synchronous <c>Dispose</c> does not await it.</summary>
internal sealed class LeaseWatch(IThrottle inner) : DelegatingThrottle
{
    private int _ending;

    public bool IsEndingLease => Volatile.Read(ref _ending) > 0;

    protected override IThrottle Inner => inner;

    public override async ValueTask<bool> EndLeaseAsync(string lease, CancellationToken cancellationToken = default)
    {
        Interlocked.Increment(ref _ending);
        try
        {
            return await inner.EndLeaseAsync(lease, cancellationToken);
        }
        finally
        {
            Interlocked.Decrement(ref _ending);
        }
    }
}
