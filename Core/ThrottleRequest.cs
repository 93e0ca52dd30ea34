namespace Throttle.Core;

/// <summary>A request to a throttle.</summary>
/// <param name="Attributes">What is known about the request. Rules match these attributes and build bucket keys from them.</param>
/// <param name="Cost">
/// The units asked for, 0 to <see cref="Limiters.Limits.MaxPermits"/>. Each rule multiplies them by its own cost. 0 asks without taking.
/// </param>
/// <param name="MaxWait">The longest acceptable wait, zero or more. Zero means now or never.</param>
public readonly record struct ThrottleRequest(Attributes Attributes, long Cost = 1, TimeSpan MaxWait = default)
{
    // The lowest bit is flipped, so that a struct that no constructor has initialized costs 1.
    private readonly long _flippedCost = Cost ^ 1;

    /// <summary>The units asked for, 0 to <see cref="Limiters.Limits.MaxPermits"/>. It is 1 unless it was set, even in the default value.</summary>
    public long Cost { get => _flippedCost ^ 1; init => _flippedCost = value ^ 1; }

    /// <summary>The longest acceptable wait, zero or more. Zero means now or never.</summary>
    /// <remarks>After a stall or a failover, a caller that a refusal would cost its quota or credits can wait for up to an hour.</remarks>
    public TimeSpan MaxWait { get; init; } = MaxWait;

    /// <summary>
    /// The only rule to ask, whether or not its conditions match; null for all matching rules. If the rule's mode is off, the request
    /// passes. A key attribute that the request lacks counts as empty, so all such requests share one bucket.
    /// </summary>
    /// <remarks>
    /// An unknown rule throws <see cref="Rules.UnknownRuleException"/>, so that a misspelled name never allows a request.
    /// </remarks>
    public string? Rule { get; init; }

    /// <summary>
    /// The key of the bucket of <see cref="Rule"/>, see <see cref="BucketKey"/>. It replaces the key that the attributes would make; null
    /// to use the attributes. It needs a rule.
    /// </summary>
    public string? Key { get; init; }

    /// <summary>
    /// Identifies the request, so that it can be sent again without being charged again, and settled when its real cost is known; null for
    /// a request that is sent once. A request with an id needs more time and memory.
    /// </summary>
    public RequestId? Id { get; init; }

    /// <summary>One field for all that few requests have, because every call copies this type.</summary>
    internal RequestExtras? Extras { get; init; }

    /// <inheritdoc cref="RequestExtras.Others"/>
    internal RequestPart[] Others => Extras?.Others ?? [];

    /// <inheritdoc cref="RequestExtras.IsTrial"/>
    internal bool IsTrial => Extras is { IsTrial: true };

    /// <inheritdoc cref="RequestExtras.SkipsOverflow"/>
    internal bool SkipsOverflow => Extras is { SkipsOverflow: true };

    /// <inheritdoc cref="RequestExtras.MissedAt"/>
    internal long MissedAt => Extras?.MissedAt ?? 0;

    /// <inheritdoc cref="RequestExtras.KeepTicks"/>
    internal long KeepTicks => Extras?.KeepTicks ?? 0;

    /// <summary>Returns a request for the buckets of several, all or none. The first one gives the wait and the id.</summary>
    internal static ThrottleRequest AllOf(ThrottleRequest[] parts) => parts is [var only]
        ? only
        : parts[0] with { Extras = new([.. parts.Skip(1).Select(part => new RequestPart(part.Rule, part.Attributes, part.Cost))]) };

    /// <summary>Returns the request with further rules, which it asks by name.</summary>
    internal ThrottleRequest WithRules(IEnumerable<string> rules)
    {
        RequestPart[] others = [.. rules.Select(rule => new RequestPart(rule))];
        return others.Length == 0 ? this : this with { Extras = (Extras ?? RequestExtras.None) with { Others = others } };
    }

    /// <summary>Returns the request of a late caller that asks again. Without an id, it cannot get the same instant anyway.</summary>
    internal ThrottleRequest AfterMissing(long instant) =>
        Id is null ? this : this with { Extras = (Extras ?? RequestExtras.None) with { MissedAt = instant } };

    /// <summary>Returns the peek of a caller that will wait before it asks.</summary>
    internal ThrottleRequest KeepingId(long waitTicks) =>
        Id is null ? this : this with { Extras = (Extras ?? RequestExtras.None) with { KeepTicks = waitTicks } };

    /// <summary>Returns this request without its <see cref="Others"/>, and then each of them.</summary>
    internal ThrottleRequest[] Split()
    {
        var whole = this;
        return [this with { Extras = null }, .. Others.Select(part => part.Of(whole))];
    }
}
