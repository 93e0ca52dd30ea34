using Throttle.Core.Rules;

namespace Throttle.Core.Audit;

/// <summary>The result of <see cref="IErasure.EraseAsync"/>.</summary>
/// <param name="Found">
/// The buckets and queues that may be the customer's, each with the id of its rule's buckets, or with the name under which inline limits are counted.
/// Only those that <see cref="CustomerKeys.Has(string?, string)"/> accepts are erased.
/// </param>
/// <param name="Warning">A sentence about traces that remain; null for none.</param>
internal sealed record ErasureResult(IReadOnlyCollection<(string Owner, string Key)> Found, string? Warning = null);
