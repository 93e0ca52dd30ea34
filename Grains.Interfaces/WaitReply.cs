using System.ComponentModel;

namespace Throttle.Grains.Interfaces;

/// <summary>The answer to a waiting caller.</summary>
/// <param name="Status">The state of the wait.</param>
/// <param name="Reply">The final answer when the wait is over. Before that, the granted permits and the remaining delay.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.WaitReply")]
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct WaitReply(
    [property: Id(0)] WaitStatus Status,
    [property: Id(1)] BucketReply Reply);
