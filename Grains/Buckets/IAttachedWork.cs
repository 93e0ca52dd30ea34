using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Grains.Buckets;

/// <summary>The queued work that lives and ends with a bucket. The bucket's owner knows nothing else about queues.</summary>
internal interface IAttachedWork
{
    /// <summary>Whether there is work that must continue elsewhere when this activation ends.</summary>
    bool HasMore { get; }

    /// <summary>The instant of the next event; <see cref="Ticks.Never"/> if there is none.</summary>
    long WakeAt { get; }

    /// <summary>The instant until which the activation must stay.</summary>
    long KeptUntil { get; }

    /// <summary>Whether the work is in memory or in storage, as the rule requires.</summary>
    bool IsLoaded(Rule rule);

    /// <summary>Loads or creates the work, after its bucket.</summary>
    Task LoadAsync(Rule rule);

    /// <summary>Takes over the limit that the bucket has now.</summary>
    void FollowLimit();

    /// <summary>Follows new rules, which may have started or stopped the work.</summary>
    void OnRules();

    /// <summary>Drops the state in memory that storage has, because the bucket does so.</summary>
    void Forget();

    /// <summary>Drops all work at once, and then deletes its records.</summary>
    Task EraseAsync();
}
