using System.Threading.RateLimiting;
using Throttle.Core.Rules;

namespace Throttle.Tests.AspNetCore.Limiters;

/// <summary>So many at once.</summary>
public sealed class ConcurrencyLimiterTests : LimiterContract
{
    /// <inheritdoc/>
    protected override Rule Rule(long limit) => LimitBy.Concurrency("rule", limit, "1m");

    /// <inheritdoc/>
    protected override void Free(RateLimitLease lease) => lease.Dispose();

    /// <inheritdoc/>
    protected override int AvailableWhileOneWaits(int otherwise) => otherwise;

    [Fact]
    public async Task Lease_HeldLongerThanItsTime_IsRenewedUntilDisposed()
    {
        await using var limiter = Limiter(1);
        var lease = limiter.AttemptAcquire(1);

        for (var i = 0; i < 30; i++)
        {
            Clock.Advance(TimeSpan.FromSeconds(20));
        }

        Assert.False(limiter.AttemptAcquire(1).IsAcquired);
        lease.Dispose();
        lease.Dispose();
        Assert.True(limiter.AttemptAcquire(1).IsAcquired);
        Assert.False(limiter.AttemptAcquire(1).IsAcquired);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public async Task NoPermits_WhileACallerWaitsForTwo_IsAnsweredAsByDotNet(int held, bool isFree)
    {
        await using var ours = Limiter(2, queueLimit: 2);
        await using var theirs = new ConcurrencyLimiter(new() { PermitLimit = 2, QueueLimit = 2 });
        foreach (var limiter in new RateLimiter[] { theirs, ours })
        {
            var lease = limiter.AttemptAcquire(held);
            var waiting = limiter.AcquireAsync(2);

            Assert.Equal(isFree, limiter.AttemptAcquire(0).IsAcquired);
            Assert.False(limiter.AttemptAcquire(1).IsAcquired);
            lease.Dispose();
            using var granted = await waiting;
        }
    }
}
