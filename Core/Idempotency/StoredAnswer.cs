namespace Throttle.Core.Idempotency;

/// <summary>A call with an idempotency key, and its answer.</summary>
/// <param name="Name">The hash of the caller, the operation and the key.</param>
/// <param name="Content">The hash of the rest of the request, which a repeat must have, too.</param>
/// <param name="At">The instant at which the call began or was answered, in ticks.</param>
/// <param name="Answer">The answer in the form of its protocol; null while the call runs.</param>
internal sealed record StoredAnswer(Guid Name, Guid Content, long At, byte[]? Answer = null);
