using Throttle.Core.Rules;

namespace Throttle.Core.Queues;

/// <summary>Does queued work. A host can register several processors; the first one that accepts a rule is used.</summary>
/// <remarks>
/// Each item is delivered at least once, unless it expires or is cancelled first.
/// After a crash or a lost answer, it is delivered again with the same id. The items of one key start
/// in order, and one at a time unless the rule has a <see cref="Delivery.Concurrency"/>.
/// Items of different keys are delivered concurrently.
/// </remarks>
public interface IWorkProcessor
{
    /// <summary>Whether the processor does the work of this rule.</summary>
    bool CanProcess(Rule rule);

    /// <summary>
    /// Waits until an attempt may start. Use it to limit the number of concurrent attempts. The rule's time-out starts afterwards. By
    /// default there is no wait.
    /// </summary>
    /// <param name="rule">A rule that the processor accepts.</param>
    /// <param name="stopping">Cancelled when the process stops, or the attempt is no longer needed.</param>
    /// <returns>An object that is disposed when the attempt has ended, or null.</returns>
    ValueTask<IDisposable?> EnterAsync(Rule rule, CancellationToken stopping) => default;

    /// <summary>Makes one attempt.</summary>
    /// <param name="delivery">The work.</param>
    /// <param name="cancellationToken">
    /// Cancelled when the rule's time-out has passed or the process stops. The item is then tried again. A processor that ignores the token
    /// delays all work of the same key.
    /// </param>
    /// <returns>The result. If the processor throws, the item is tried again.</returns>
    ValueTask<WorkResult> ProcessAsync(WorkDelivery delivery, CancellationToken cancellationToken);
}
