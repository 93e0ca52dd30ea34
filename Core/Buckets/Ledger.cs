using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <summary>The records of a key beside the state of its limiter: its ids, the limits that it has left, and its pause. Most keys have none.</summary>
internal sealed class Ledger
{
    // This object, the empty tables of its ids, and the owner's timer.
    private const int OwnBytes = 900;
    private const int RestingBytes = 400;

    /// <summary>The requests and receipts; null if there are none.</summary>
    public RememberedIds? Ids { get => field is { IsEmpty: false } ? field : null; set; }

    /// <summary>The balance and the quotas that rest; null if there are none.</summary>
    public RestingLimits? Resting { get => field is { All.Count: > 0 } ? field : null; set; }

    /// <summary>The pause; null if there is none.</summary>
    public Pause? Pause { get; set; }

    public bool IsEmpty => Ids is null && Resting is null && Pause is null;

    /// <summary>An estimate of the ledger's memory.</summary>
    public long Bytes
    {
        get
        {
            var resting = Resting?.All.Sum(limit => RestingBytes + limit.Bucket.ContentBytes) ?? 0;
            return IsEmpty ? 0 : OwnBytes + (Ids?.Bytes ?? 0) + resting;
        }
    }

    /// <summary>The next instant at which the bucket must look at its ids, in ticks.</summary>
    public long NextDueAt => Ids?.WakeAt ?? Ticks.Never;

    /// <summary>An instant by which the ledger is empty, in ticks.</summary>
    public long EndsAt => Math.Max(Math.Max(Ids?.LastEndAt ?? 0, Pause?.EndsAt ?? 0), Resting?.All.Max(limit => limit.Until) ?? 0);

    /// <summary>Creates a ledger; null if it would be empty.</summary>
    public static Ledger? Of(RememberedIds? ids, RestingLimits? resting, Pause? pause) =>
        (ids is not null || resting is not null || pause is not null) && new Ledger { Ids = ids, Resting = resting, Pause = pause } is { IsEmpty: false } ledger
            ? ledger
            : null;

    /// <summary>Whether the next use of the bucket, even a read, will end a request or a resting quota.</summary>
    public bool IsDue(long now) => NextDueAt <= now || Resting?.HasEndedQuota(now) == true;

    /// <summary>Forgets the resting quotas and the pause that have ended.</summary>
    public void ForgetEnded(long now)
    {
        Resting?.ForgetQuotas(now);
        Pause = Pause?.EndsAt > now ? Pause : null;
    }
}
