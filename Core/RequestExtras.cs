namespace Throttle.Core;

/// <summary>The parts of a <see cref="ThrottleRequest"/> that only Throttle's own callers set. A custom throttle ignores them.</summary>
/// <param name="Others">Further rules and keys that the request needs, all or none. A bucket is asked once, by its first part.</param>
/// <param name="IsTrial">Whether the caller would ask again with a wait. A refusal that ends by itself is then not counted.</param>
/// <param name="SkipsOverflow">Whether no rule may pay in place of another one; see <see cref="Engine.NewTurns"/>.</param>
/// <param name="MissedAt">The instant that an earlier call of the id has missed, in ticks; 0 for none. A repeat does not go on it.</param>
/// <param name="KeepTicks">How long the caller will wait before it asks. A peek keeps the id from expiring meanwhile.</param>
internal sealed record RequestExtras(
    RequestPart[] Others, bool IsTrial = false, bool SkipsOverflow = false, long MissedAt = 0, long KeepTicks = 0)
{
    public static RequestExtras None { get; } = new([]);

    public static RequestExtras Trial { get; } = new([], IsTrial: true);

    public static RequestExtras WithoutOverflow { get; } = new([], SkipsOverflow: true);
}
