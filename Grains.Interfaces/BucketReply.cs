using System.ComponentModel;
using Throttle.Core.Buckets;

using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Grains.Interfaces;

/// <summary>The answer of a bucket to a request for permits.</summary>
[GenerateSerializer]
[Immutable]
[Alias("throttle.BucketReply")]
public readonly record struct BucketReply
{
    // A refusal has no grant, so its grant number can mark a pause. A further field would lengthen every reply.
    private const uint PausedMark = 1;

    /// <summary>Creates the reply for an allowed or refused request.</summary>
    /// <param name="decision">The decision.</param>
    /// <param name="rulesVersion">The version of the owner's rules.</param>
    /// <param name="owner">The silo that answers.</param>
    public BucketReply(in LimiterDecision decision, long rulesVersion, int owner = 0)
    {
        IsAllowed = decision.IsAllowed;
        NeverFits = decision.NeverFits;
        Limit = decision.Limit;
        Remaining = decision.Remaining;
        WaitTicks = decision.DelayTicks + decision.RetryAfterTicks;
        ResetAfterTicks = decision.ResetAfterTicks;
        NextPermitSeconds = decision.NextPermitSeconds;
        GrantNumber = decision.IsPaused ? PausedMark : 0;
        (Permits, ValidAt, ExpiresAt, LeaseId) = (decision.Grant.Permits, decision.Grant.ValidAt, decision.Grant.ExpiresAt, decision.Grant.LeaseId);
        (RulesVersion, Owner) = (rulesVersion, owner);
    }

    /// <summary>The kind of answer. The other properties only matter when it is <see cref="BucketStatus.Answered"/>.</summary>
    [Id(0)]
    public BucketStatus Status { get; init; }

    /// <summary>Whether the permits were granted.</summary>
    [Id(1)]
    public bool IsAllowed { get; init; }

    /// <summary>Whether the cost is more than a bucket can ever hold, so that waiting does not help.</summary>
    [Id(2)]
    public bool NeverFits { get; init; }

    /// <summary>The most permits that one call can take.</summary>
    [Id(3)]
    public long Limit { get; init; }

    /// <summary>The permits that can be taken now, after this answer.</summary>
    [Id(4)]
    public long Remaining { get; init; }

    /// <summary>
    /// A time in 100 ns ticks. When allowed, it is the wait before using the permits. When refused, it is the time until a retry would
    /// succeed if nobody else asked: at least 1, or 0 when the cost never fits.
    /// </summary>
    [Id(5)]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public long WaitTicks { get; init; }

    /// <summary>The ticks until the bucket is fresh again if nobody takes more.</summary>
    [Id(6)]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public long ResetAfterTicks { get; init; }

    /// <summary>The permits taken; 0 when refused.</summary>
    [Id(7)]
    public long Permits { get; init; }

    /// <summary>The instant from which the permits may be used, in ticks of the owner's clock.</summary>
    [Id(8)]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public long ValidAt { get; init; }

    /// <summary>The last instant at which the permits may be used, in ticks of the owner's clock.</summary>
    [Id(9)]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public long ExpiresAt { get; init; }

    /// <summary>The lease that holds the permits, or <see cref="Guid.Empty"/>. The bucket's <c>ReturnAsync</c> ends it.</summary>
    [Id(10)]
    public Guid LeaseId { get; init; }

    /// <summary>The version of the rules that the owner used.</summary>
    [Id(11)]
    public long RulesVersion { get; init; }

    /// <summary>
    /// The reason why there is no answer, as the text of a <see cref="Failure"/>. Null unless the status is
    /// <see cref="BucketStatus.Failed"/>.
    /// </summary>
    [Id(12)]
    public string? Error { get; init; }

    /// <summary>
    /// The silo that answered: the consistent hash code of its address. Callers learn from it which buckets are lost with a silo. It is 0 if the reply
    /// does not tell.
    /// </summary>
    [Id(13)]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public int Owner { get; init; }

    /// <summary>The seconds until <see cref="Remaining"/> grows, rounded up; 0 if the reply does not tell.</summary>
    [Id(14)]
    public int NextPermitSeconds { get; init; }

    /// <summary>Tells equal grants of one instant apart, so that each can be returned once; 0 if the reply does not tell.</summary>
    /// <remarks>See <see cref="GrantNumbers"/>. In a refusal, 1 marks a pause.</remarks>
    [Id(15)]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public uint GrantNumber { get; init; }

    /// <summary>The grant, which is needed to return the permits; the default value when refused.</summary>
    public Grant Grant => new(Permits, ValidAt, ExpiresAt, LeaseId);

    /// <summary>How long to wait before using the permits; zero when refused.</summary>
    public TimeSpan Delay => Ticks.ToTimeSpan(IsAllowed ? WaitTicks : 0);

    /// <summary>How long until a retry would succeed if nobody else asked; zero when allowed, and when the cost never fits.</summary>
    /// <remarks>Without an answer, it is the time after which to try again; see <see cref="Status"/>.</remarks>
    public TimeSpan RetryAfter => Status == BucketStatus.Answered ? Ticks.ToTimeSpan(IsAllowed ? 0 : WaitTicks) : Failure.RetryAfter;

    /// <summary>How long until the bucket is fresh if nobody takes more.</summary>
    public TimeSpan ResetAfter => Ticks.ToTimeSpan(ResetAfterTicks);

    /// <summary>The ticket for a late reply. The caller uses it to fetch that reply from <see cref="ILateReplyGrain"/>.</summary>
    /// <remarks>A failure has no grant, so the ticket is stored in the grant's fields.</remarks>
    internal (int Silo, Guid Id)? Ticket => Status == BucketStatus.Failed && LeaseId != default ? ((int)ValidAt, LeaseId) : null;

    /// <summary>Creates the reply when the caller and the bucket have different rules, and no permits were taken.</summary>
    /// <param name="rulesVersion">The version of the owner's rules.</param>
    public static BucketReply Stale(long rulesVersion) => new() { Status = BucketStatus.Stale, RulesVersion = rulesVersion };

    /// <summary>Creates the reply when the bucket could not answer, and no permits were taken.</summary>
    public static BucketReply Failed(Failure error, long rulesVersion)
    {
        ArgumentNullException.ThrowIfNull(error);
        return new() { Status = BucketStatus.Failed, Error = error.ToString(), RulesVersion = rulesVersion };
    }

    /// <summary>Converts the reply to an answer.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Answer<LimiterDecision> ToAnswer() => Status switch
    {
        BucketStatus.Answered => new(ToDecision()),
        BucketStatus.Stale => Answer<LimiterDecision>.Stale,
        _ => Answer<LimiterDecision>.Failed(Failure.Parse(Error)),
    };

    internal BucketReply WithTicket(int silo, Guid id) => this with { ValidAt = silo, LeaseId = id };

    private LimiterDecision ToDecision() =>
        IsAllowed ? LimiterDecision.Allowed(Limit, Remaining, WaitTicks, ResetAfterTicks, Grant) with { NextPermitSeconds = NextPermitSeconds }
        : NeverFits ? LimiterDecision.TooLarge(Limit, Remaining, ResetAfterTicks)
        : LimiterDecision.Refused(Limit, Remaining, WaitTicks, ResetAfterTicks) with
        {
            IsPaused = GrantNumber == PausedMark,
            NextPermitSeconds = NextPermitSeconds,
        };
}
