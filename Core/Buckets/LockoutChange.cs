using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets;

/// <summary>Carries a lockout between buckets whose states have different types. Their saved form is the same for every algorithm.</summary>
internal static class LockoutChange
{
    /// <summary>Converts a saved state exactly as if neither limit had a lockout, and keeps a running lockout if the new limit has one.</summary>
    public static Bucket Convert(ReadOnlySpan<byte> saved, LimiterSpec from, LimiterSpec to, OnChange onChange, long now)
    {
        var lockout = from.HasLockout ? KeyLockout.Read(saved, out saved).CarriedTo(to.Lockout.Ticks, onChange, now) : default;
        var changed = Bucket.Restore(WithoutLockout(from), saved).ChangeTo(WithoutLockout(to), onChange, lockout.InnerTime(now));
        return to.HasLockout ? Bucket.Restore(to, lockout.Write(changed.Save())) : changed;
    }

    /// <summary>Returns the saved state <paramref name="next"/> with the lockout that ends later.</summary>
    public static byte[] KeepLater(byte[] present, byte[] next)
    {
        var own = KeyLockout.Read(present, out _);
        return own.Until > KeyLockout.Read(next, out var inner).Until ? own.Write(inner) : next;
    }

    public static LimiterSpec WithoutLockout(LimiterSpec limit) => limit.HasLockout ? limit with { Lockout = default } : limit;
}
