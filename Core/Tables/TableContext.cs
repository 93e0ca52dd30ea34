using Throttle.Core.Buckets;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Tables;

/// <summary>The objects that all tables of one engine share.</summary>
/// <param name="Time">Creates timers.</param>
/// <param name="Clock">Tells the current time.</param>
/// <param name="Share">Counts the buckets of one rule, or of all inline limits.</param>
/// <param name="TryForget">Looks in other tables for buckets that can be forgotten at an instant, and tells whether it found one.</param>
/// <param name="Overrides">The limits of single keys.</param>
/// <param name="NewLeaseId">Creates the ids of leases; null for random ids.</param>
internal sealed record TableContext(
    TimeProvider Time, MonotonicClock Clock, BucketShare Share, Func<long, bool> TryForget, KeyOverrides Overrides, Func<Guid>? NewLeaseId)
{
    // Several buckets may have to be forgotten before a share can grow.
    private const int MostForgotten = 8;

    /// <summary>Counts the requests with an id in all tables.</summary>
    public IdBudget Ids { get; } = new();

    /// <summary>Adds a bucket, and forgets others if that makes room for it.</summary>
    public bool TryAdd(long now)
    {
        for (var forgotten = 0; !Share.TryAdd(); forgotten++)
        {
            if (forgotten == MostForgotten || !TryForget(now))
            {
                Share.Refuse();
                return false;
            }
        }

        return true;
    }
}
