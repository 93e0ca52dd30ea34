using System.ComponentModel;

namespace Throttle.Core;

/// <summary>
/// Identifies a request, so that it can be sent again when its answer was lost. Each bucket that granted the request answers the same id
/// with the same permits, and takes nothing more. A refused request took nothing, so its id asks anew.
/// </summary>
/// <remarks>
/// <para>A repeat gets the instant of the first call. If it may not wait that long, it is refused until then.</para>
/// <para>A repeat shares and renews the lease of its request. Once that has ended, it needs a free place, but pays nothing again.</para>
/// <para>An id stands for one request. If a bucket gets the same id with another cost or other attributes, that is an error.</para>
/// <para>A bucket remembers at least its latest <see cref="MaxPerBucket"/> ids, and every open hold. Beyond that, the id that would end first may
/// be forgotten, and its request would be charged again. When ids have used up their share of the memory, a request with a new id
/// is answered as the rule's <see cref="Rules.OnError"/> says.</para>
/// </remarks>
/// <param name="Text">The id: 1 to <see cref="MaxLength"/> characters, different for each request, such as a UUID.</param>
public sealed record RequestId(string Text)
{
    /// <summary>The maximum length of an id, in characters.</summary>
    public const int MaxLength = 200;

    /// <summary>The number of ids that one bucket remembers at least.</summary>
    public const int MaxPerBucket = 10_000;

    /// <summary>The number of ids that a process remembered up to version 0.3.0. The bound follows the memory limit.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public const int MaxPerProcess = 1_000_000;

    /// <summary>How long an id is remembered unless you say otherwise: 5 minutes.</summary>
    public static readonly TimeSpan DefaultLifetime = TimeSpan.FromMinutes(5);

    /// <summary>The longest time for which an id can be remembered: one hour.</summary>
    public static readonly TimeSpan MaxLifetime = TimeSpan.FromHours(1);

    /// <summary>How long the id is remembered after the request may go, from 1 ms to <see cref="MaxLifetime"/>.</summary>
    public TimeSpan Lifetime { get; init; } = DefaultLifetime;

    /// <summary>What happens to the permits when this time ends, unless the request was settled.</summary>
    public OnExpiry OnExpiry { get; init; }

    /// <summary>
    /// Whether you will settle the request. Other ids then never push it out, and it can be settled for a day after its <see cref="Lifetime"/>. A
    /// request with a lifetime of its own, or with <see cref="OnExpiry.Return"/>, is always a hold.
    /// </summary>
    public bool IsHold { get; init; }

    /// <summary>Whether the request counts as a hold, because it says so or has a setting that only a hold needs.</summary>
    internal bool MayBeSettled => IsHold || OnExpiry == OnExpiry.Return || Lifetime != DefaultLifetime;

    /// <summary>
    /// For a refund: the <see cref="Decision.PaidBy"/> of the request, or the id of its <see cref="Decision.Rule"/> if nothing overflowed.
    /// The refund then counts once, also after the request has ended. A bucket that still knows the request overrules this name.
    /// </summary>
    public string? PaidBy { get; init; }

    /// <summary>Whether the caller computes the hold from the id, as the gRPC client of version 0.1.0 does.</summary>
    internal bool HasDerivedHold { get; init; }

    /// <summary>Whether the id identifies a refund, which leaves a receipt. If a request has the same id, the refund ends it.</summary>
    internal bool IsOfRefund { get => field || PaidBy is not null; init; }

    /// <summary>Whether Throttle has chosen the id of a refund, only to make it repeatable. It then names no request.</summary>
    internal bool IsGenerated { get; init; }

    /// <summary>Throws unless the text and the time are in range.</summary>
    internal void Check()
    {
        if (string.IsNullOrEmpty(Text) || Text.Length > MaxLength)
        {
            throw new ArgumentException($"The id has {Text?.Length ?? 0} characters; use 1 to {MaxLength}.", nameof(Text));
        }

        if (Lifetime < TimeSpan.FromMilliseconds(1) || Lifetime > MaxLifetime)
        {
            throw new ArgumentException($"The id's lifetime is {Lifetime}; use 1 ms to {MaxLifetime}.", nameof(Lifetime));
        }
    }
}
