using Throttle.Core.Limiters;

namespace Throttle.Core.Inline;

/// <summary>A call to a bucket whose limit comes with the call, not from a rule.</summary>
/// <remarks>
/// The space and the key identify the bucket; the limit does not. A call with another limit changes the limit of the same bucket. So nobody
/// gets a second bucket by naming a second limit. Used permits still count; see <see cref="OnChange.KeepUse"/>. The spaces <c>redis</c> and
/// <c>gubernator</c> belong to the server, and change a limit as redis-cell and gubernator do.
/// </remarks>
/// <param name="Space">
/// Separates the keys of different programs, such as <c>redis</c>: 1 to 64 of the characters a-z, 0-9 and '-'. Buckets of different spaces,
/// and those of rules, are never shared. Programs choose their space, not clients: a process allows at most <see cref="MaxSpaces"/>.
/// </param>
/// <param name="Key">
/// The key of the bucket within the space: any text of 0 to <see cref="MaxKeyBytes"/> bytes in UTF-8. Use <see cref="BucketKey"/> to build
/// it from several parts.
/// </param>
/// <param name="Limit">
/// The algorithm and its numbers, within the ranges for rules. <see cref="InlineAction.Look"/> and <see cref="InlineAction.Forget"/> accept
/// null, for the bucket's current limit. If the limit is always the same, pass the same object.
/// </param>
/// <param name="Permits">0 to <see cref="Limits.MaxPermits"/>.</param>
public readonly partial record struct InlineCall(string Space, string Key, LimiterSpec? Limit, long Permits = 1)
{
    // The lowest bit is flipped, so that a struct that no constructor has initialized asks for 1.
    private readonly long _flippedPermits = Permits ^ 1;

    /// <summary>0 to <see cref="Limits.MaxPermits"/>. It is 1 unless it was set, even in the default value.</summary>
    public long Permits { get => _flippedPermits ^ 1; init => _flippedPermits = value ^ 1; }

    /// <summary>What to do; <see cref="InlineAction.Take"/> by default.</summary>
    public InlineAction Action { get; init; }

    /// <summary>
    /// The answer to a call without a limit when there is no bucket: its limit is 0. The limit of a bucket is always 1 or more.
    /// </summary>
    public static LimiterDecision NoBucket { get; } = LimiterDecision.TooLarge(limit: 0, remaining: 0, resetAfterTicks: 0);

    /// <summary>
    /// Creates a call that reads a bucket under its current limit. If the bucket holds no debt, the answer may be <see cref="NoBucket"/>,
    /// because such buckets are forgotten.
    /// </summary>
    /// <param name="space">See <see cref="Space"/>.</param>
    /// <param name="key">See <see cref="Key"/>.</param>
    public static InlineCall Look(string space, string key) => new(space, key, null, 0) { Action = InlineAction.Look };

    /// <summary>Creates a call that makes a bucket fresh. The answer is the bucket's previous state.</summary>
    /// <param name="space">See <see cref="Space"/>.</param>
    /// <param name="key">See <see cref="Key"/>.</param>
    public static InlineCall Forget(string space, string key) => new(space, key, null, 0) { Action = InlineAction.Forget };

    /// <summary>Whether the action takes or returns permits, so that the call must have a limit.</summary>
    internal bool NeedsLimit => Action < InlineAction.Look;

    /// <summary>Whether the answer allows or refuses something, so that it counts as a decision.</summary>
    internal bool IsDecision => Action is InlineAction.Take or InlineAction.Drain or InlineAction.Reset;
}
