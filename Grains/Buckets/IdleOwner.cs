using Throttle.Core.Time;

namespace Throttle.Grains.Buckets;

/// <summary>Prepares an owner without calls for leaving. Use it only in a turn of the owner.</summary>
internal static class IdleOwner
{
    // A bucket that must stay is not checked again for this long, unless it is full earlier.
    private const long LongestStay = 60 * Ticks.PerSecond;

    /// <summary>Starts the work that lets the owner leave at the next check, or postpones that check.</summary>
    public static void Prepare(BucketOwner owner, long now)
    {
        var durable = owner.Durable;
        if (durable is { Bucket: { } stored, Storage: { IsFailing: false } storage } && !storage.IsExact(stored, now))
        {
            // A write at the end of the activation could not be repeated if it failed.
            storage.FlushAsync().Ignore();
            return;
        }

        if (owner.HasJustArrived && owner.Context.Silo.Rules.Ready.IsCompleted)
        {
            owner.Activation.Post(() => FindRuleAsync(owner).Ignore());
        }

        owner.Direct.BusyUntil = now + Math.Min(durable.Bucket?.FreshAfter(now) ?? LongestStay, LongestStay);
    }

    /// <summary>Applies this silo's rules to a bucket from another one, as its first call would.</summary>
    private static async Task FindRuleAsync(BucketOwner owner)
    {
        if (owner.State == OwnerState.Unloaded)
        {
            await owner.ExecuteAsync(new(owner.Context.Silo.Rules.Current.Version), static _ => true, CancellationToken.None);
        }
    }
}
