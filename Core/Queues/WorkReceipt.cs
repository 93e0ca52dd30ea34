namespace Throttle.Core.Queues;

/// <summary>Confirms that work was accepted. The receipt is the same each time that the work is added.</summary>
/// <param name="Id">The id of the work.</param>
/// <param name="EnqueuedAt">When the work was accepted, in ticks.</param>
/// <param name="DueAt">
/// The expected delivery time, in ticks. It can become earlier when items in front are cancelled, and later when deliveries take long.
/// </param>
public readonly record struct WorkReceipt(string Id, long EnqueuedAt, long DueAt);
