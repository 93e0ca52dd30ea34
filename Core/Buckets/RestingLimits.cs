using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets;

/// <summary>The limits that a key has left and may return to; see <see cref="LimitChange"/>. At most one of them is a balance.</summary>
internal sealed class RestingLimits
{
    // Only a long series of edits leaves more quotas behind. The one that ends first makes room.
    private const int MaxCount = 8;

    private readonly List<RestingLimit> _all = [];

    /// <summary>The limits in the order in which the key left them.</summary>
    public IReadOnlyList<RestingLimit> All => _all;

    public RestingLimit? Balance => _all.Find(limit => limit.Bucket.IsBalance);

    public bool HasQuotas => _all.Exists(limit => !limit.Bucket.IsBalance);

    /// <summary>Another object after each change other than <see cref="Count"/>, by which a stored state is recognized as the latest one.</summary>
    public object Version { get; private set; } = new();

    /// <summary>The permits that were counted under this <see cref="Version"/>.</summary>
    public long Counted { get; private set; }

    public void Add(RestingLimit limit)
    {
        _all.Add(limit);
        if (_all.Count > MaxCount)
        {
            _all.Remove(_all.Where(other => !other.Bucket.IsBalance).MinBy(other => other.Until)!);
        }

        Touch();
    }

    public void ReplaceBalance(RestingLimit balance)
    {
        _all.RemoveAll(limit => limit.Bucket.IsBalance);
        Add(balance);
    }

    /// <summary>Removes a limit, and returns its state with everything that was used meanwhile.</summary>
    public Bucket Resume(RestingLimit limit, long now)
    {
        _all.Remove(limit);
        Touch();
        limit.Charge(0, now);
        return limit.Bucket;
    }

    /// <summary>Counts granted permits in every quota.</summary>
    public void Count(long permits, long now)
    {
        Counted += permits;
        if (Counted > Limits.MaxPermits)
        {
            Touch();
        }

        foreach (var limit in _all)
        {
            limit.Charge(permits, now);
        }
    }

    /// <summary>Returns the instant until which quotas with a shorter period rest, in ticks; 0 if none does.</summary>
    public long EndOfQuotas(LimiterSpec shorterThan) =>
        _all.Where(limit => !limit.Bucket.IsBalance && limit.Bucket.Spec.RefillTicks < shorterThan.RefillTicks).Max(limit => (long?)limit.Until) ?? 0;

    /// <summary>Finds the first quota that the key has left since an instant, among those whose period is longer than some ticks.</summary>
    public RestingLimit? FindQuota(long leftSince, long longerThan) =>
        _all.Find(limit => !limit.Bucket.IsBalance && limit.Since >= leftSince && limit.Bucket.Spec.RefillTicks > longerThan);

    /// <summary>Returns the permits that the most used quota has counted.</summary>
    public long MostUsed(long now) =>
        _all.Max(limit => limit.Bucket.IsBalance ? 0 : limit.OwedWith(limit.Bucket.Used(now)));

    /// <summary>Returns a grant to every quota that has counted it.</summary>
    /// <returns>Whether there was one.</returns>
    public bool Return(in Grant grant, long now, in RefundBound bound, Predicate<RestingLimit>? isMeant)
    {
        var isReturned = false;
        foreach (var limit in _all.Where(limit => !limit.Bucket.IsBalance && isMeant?.Invoke(limit) != false))
        {
            limit.Charge(0, now);
            var meanwhile = grant.ValidAt >= limit.Since ? Math.Min(limit.Owed, grant.Permits) : 0;
            limit.Owed -= meanwhile;
            var rest = grant with { Permits = grant.Permits - meanwhile };
            var counted = bound.Fit(rest, limit.Bucket.Spec, limit.Bucket.Used(now), now);
            isReturned |= (counted.Permits > 0 && limit.Bucket.Return(counted, now)) || meanwhile > 0;
        }

        if (isReturned)
        {
            Touch();
        }

        return isReturned;
    }

    public bool HasEndedQuota(long now)
    {
        foreach (var limit in _all)
        {
            if (limit.HasEnded(now))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Forgets the quotas that have ended by an instant.</summary>
    public void ForgetQuotas(long until)
    {
        for (var i = _all.Count - 1; i >= 0; i--)
        {
            if (_all[i].HasEnded(until))
            {
                _all.RemoveAt(i);
                Touch();
            }
        }
    }

    /// <summary>Records a change that storage must learn.</summary>
    public void Touch() => (Version, Counted) = (new(), 0);
}
