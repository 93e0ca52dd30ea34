using Throttle.Core.Budgets;
using Throttle.Core.Failures;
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

    /// <summary>Counts the bytes of the buckets that <see cref="Share"/> counts.</summary>
    public required MemoryShare Memory { get; init; }

    /// <summary>Adds a bucket, and forgets others if that makes room for it.</summary>
    public bool TryAdd(long now)
    {
        for (var forgotten = 0; !Memory.HasRoomForKey || !Share.TryAdd(); forgotten++)
        {
            if (forgotten == MostForgotten || !TryForget(now))
            {
                Share.Refuse();
                return false;
            }
        }

        return true;
    }

    /// <summary>Whether contents of this size may grow, after forgetting buckets if that makes room.</summary>
    public bool TryGrow(long bytes, long now)
    {
        for (var forgotten = 0; !Memory.MayGrow(bytes); forgotten++)
        {
            if (forgotten == MostForgotten || !TryForget(now))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Counts a call for whose contents there is no room, and returns its failure.</summary>
    public Failure Refuse()
    {
        Share.Refuse();
        return Failure.Of(FailureReason.NoRoom);
    }
}
