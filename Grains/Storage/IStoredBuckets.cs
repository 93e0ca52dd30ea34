using Throttle.Core.Local;
using Throttle.Core.Rules;

namespace Throttle.Grains.Storage;

/// <summary>Reaches stored buckets without activating them. Only a silo with <see cref="IRecords"/> has this service.</summary>
internal interface IStoredBuckets
{
    /// <summary>Returns the first stored keys of a rule after a key, in the order of their UTF-16 units.</summary>
    Task<string[]> KeysAsync(Rule rule, string? after, int limit, CancellationToken cancellationToken);

    /// <summary>Returns what the owner would show after reading the record; null if no record counts.</summary>
    Task<ListedBucket?> ShowAsync(RuleSet set, Rule rule, string key);

    /// <summary>Deletes the state and the queued work of a bucket, as far as they are unreadable.</summary>
    /// <returns>Whether a record was deleted. False if the store fails.</returns>
    Task<bool> RemoveUnreadableAsync(GrainId bucket);
}
