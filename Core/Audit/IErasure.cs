using Throttle.Core.Rules;

namespace Throttle.Core.Audit;

/// <summary>Erases a customer from an engine. After a <see cref="Failures.FailureException"/>, a repeat of the call erases the rest.</summary>
internal interface IErasure
{
    /// <summary>Replaces the key of an erased customer in the audit log.</summary>
    const string ErasedKey = "(erased)";

    /// <summary>Erases the customer's buckets, queues and overrides, and removes its keys from logs and statistics.</summary>
    /// <param name="customer">The keys.</param>
    /// <param name="overrides">The customer's overrides.</param>
    /// <param name="isDryRun">Whether to only find the buckets.</param>
    /// <param name="cancellationToken">Ends the search.</param>
    Task<ErasureResult> EraseAsync(CustomerKeys customer, IReadOnlyList<KeyOverride> overrides, bool isDryRun, CancellationToken cancellationToken);
}
