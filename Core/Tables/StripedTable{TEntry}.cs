using System.Runtime.CompilerServices;
using Throttle.Core.Buckets;
using Throttle.Core.Limiters;

namespace Throttle.Core.Tables;

/// <summary>
/// Buckets by key, spread over stripes by the hash of the key. Buckets that equal fresh ones are forgotten: a few whenever a key is added,
/// and all of them when the throttle sweeps.
/// </summary>
/// <typeparam name="TEntry">The data of one bucket.</typeparam>
/// <param name="context">The clock, and the share of the budget.</param>
/// <param name="count">The number of stripes: 1 or 16.</param>
internal abstract class StripedTable<TEntry>(TableContext context, int count)
    where TEntry : struct
{
    protected const int StripeCount = 16;

    /// <summary>The bytes of a <see cref="Bucket"/> object.</summary>
    protected const int BucketObjectBytes = 120;

    /// <summary>The bytes of a quota's <see cref="UseLog"/>. They count from the start, because its growth cannot be refused.</summary>
    protected const int LogBytes = 160;

    // The header of a key's text, and its places in arrays of which up to a third is free.
    private static readonly int PlaceBytes = 24 + ((36 + Unsafe.SizeOf<TEntry>()) * 3 / 2);

    private readonly Stripe<TEntry>?[] _stripes = new Stripe<TEntry>?[count];

    public int Count => Stripes().Sum(s => s.Table.Count);

    protected TableContext Context => context;

    /// <summary>The maximum number of stripes.</summary>
    protected int MaxStripes => _stripes.Length;

    /// <summary>The bytes that each bucket has outside the table, apart from its contents.</summary>
    protected abstract int OuterBytes { get; }

    /// <summary>Forgets all buckets that equal fresh ones.</summary>
    /// <returns>The number of buckets left.</returns>
    public int Sweep(long now)
    {
        var left = 0;
        foreach (var stripe in Stripes())
        {
            using (stripe.Lock.Hold())
            {
                OnSweep(stripe, now);
                SweepSome(stripe, now, stripe.Table.Places);
                stripe.Table.Trim();
                left += stripe.Table.Count;
            }
        }

        return left;
    }

    /// <summary>Checks some buckets of each stripe, and forgets those that equal fresh ones. Never waits for a lock.</summary>
    /// <returns>The number of buckets forgotten.</returns>
    public int TrySweepSome(long now, int places)
    {
        var forgotten = 0;
        foreach (var stripe in Stripes())
        {
            // The caller may hold the lock of another stripe, so waiting here could cause a deadlock.
            if (stripe.Lock.TryEnter())
            {
                try
                {
                    forgotten += SweepSome(stripe, now, places);
                }
                finally
                {
                    stripe.Lock.Exit();
                }
            }
        }

        return forgotten;
    }

    /// <summary>Adds live buckets to a list, after checking at most <paramref name="places"/> places of the table.</summary>
    /// <returns>The place at which to continue; null at the end.</returns>
    public long? List(long start, int limit, int places, long now, List<(string Key, LimiterDecision Level)> found)
    {
        var place = (int)(start & int.MaxValue);
        for (var index = start >> 32; index < MaxStripes; index++, place = 0)
        {
            if (Volatile.Read(ref _stripes[index]) is not { } stripe)
            {
                continue;
            }

            using (stripe.Lock.Hold())
            {
                for (; place < stripe.Table.Places; place++)
                {
                    if (found.Count == limit || places-- == 0)
                    {
                        return (index << 32) | (uint)place;
                    }

                    ref var entry = ref stripe.Table.At(place, out var key);
                    if (key is not null && !IsFresh(stripe, key, entry, now))
                    {
                        found.Add((key, Show(stripe, key, entry, now)));
                    }
                }
            }
        }

        return null;
    }

    /// <summary>Creates a stripe. The lock of <see cref="Change"/> is held.</summary>
    protected virtual Stripe<TEntry> MakeStripe() => new();

    /// <summary>Whether a bucket equals a fresh one, so that it can be forgotten.</summary>
    protected abstract bool IsFresh(Stripe<TEntry> stripe, string key, in TEntry entry, long now);

    /// <summary>Returns the state of a bucket, as the answer to a request for 0 permits.</summary>
    protected abstract LimiterDecision Show(Stripe<TEntry> stripe, string key, in TEntry entry, long now);

    /// <summary>See <see cref="Bucket.ContentBytes"/>.</summary>
    protected abstract long ContentOf(Stripe<TEntry> stripe, string key, in TEntry entry);

    /// <summary>Called before a stripe is swept.</summary>
    protected virtual void OnSweep(Stripe<TEntry> stripe, long now)
    {
    }

    protected Stripe<TEntry> StripeOf(int hash)
    {
        // The table inside the stripe uses the low bits.
        var index = (hash >>> 28) & (_stripes.Length - 1);
        return Volatile.Read(ref _stripes[index]) ?? StripeAt(index);
    }

    /// <summary>Returns the stripe with this number, and creates it if necessary.</summary>
    protected Stripe<TEntry> StripeAt(int index)
    {
        lock (_stripes)
        {
            return _stripes[index] ??= MakeStripe();
        }
    }

    /// <summary>Changes the settings of new stripes, while no stripe is created.</summary>
    protected void Change(Action change)
    {
        lock (_stripes)
        {
            change();
        }
    }

    protected List<Stripe<TEntry>> Stripes()
    {
        lock (_stripes)
        {
            return [.. _stripes.OfType<Stripe<TEntry>>()];
        }
    }

    /// <summary>Adds a bucket, if there is room.</summary>
    protected bool TryAdd(Stripe<TEntry> stripe, string key, int hash, in TEntry entry, long now)
    {
        SweepSome(stripe, now, places: 2);
        if (!context.TryAdd(now))
        {
            return false;
        }

        // This comes after the check for room, so that a full budget does not cause useless full scans. If the scan frees little, the table
        // grows anyway. Otherwise the next few additions would scan everything again.
        if (stripe.Table.IsFull && SweepSome(stripe, now, stripe.Table.Places) < stripe.Table.Places / 8)
        {
            stripe.Table.Grow();
        }

        Weigh(stripe, key, ref stripe.Table.Add(key, hash, entry));
        return true;
    }

    /// <summary>Adds a bucket from another table, even if there is no room.</summary>
    protected void MoveIn(Stripe<TEntry> stripe, string key, int hash, in TEntry entry)
    {
        context.Share.Move();
        Weigh(stripe, key, ref stripe.Table.Add(key, hash, entry));
    }

    protected void Clear(Stripe<TEntry> stripe)
    {
        foreach (var bytes in stripe.Table.Contents)
        {
            context.Memory.Resize(bytes, 0);
        }

        context.Share.Remove(stripe.Table.Count);
        stripe.Table.Clear();
        Recount(stripe);
    }

    /// <summary>Whether a bucket's contents may grow. This may forget fresh buckets, so call it before you find the entry.</summary>
    protected bool MayGrow(Stripe<TEntry> stripe, string key, int hash, long now) =>
        context.Memory.HasPlenty || context.TryGrow(stripe.Table.ContentOf(key, hash), now);

    /// <summary>Counts the present contents of a bucket, unless the entry is a null reference.</summary>
    protected void Weigh(Stripe<TEntry> stripe, string key, ref TEntry entry)
    {
        if (!Unsafe.IsNullRef(ref entry))
        {
            var bytes = ContentOf(stripe, key, entry);
            context.Memory.Resize(stripe.Table.ContentOf(ref entry), bytes);
            stripe.Table.SetContent(ref entry, bytes);
            Recount(stripe);
        }
    }

    /// <summary>Counts the present contents of a key's bucket, if it has one.</summary>
    protected void Weigh(Stripe<TEntry> stripe, string key) =>
        Weigh(stripe, key, ref stripe.Table.Find(key, BucketTable<TEntry>.HashOf(key)));

    protected virtual void Remove(Stripe<TEntry> stripe, string key, int hash)
    {
        var bytes = stripe.Table.ContentOf(key, hash);
        if (stripe.Table.Remove(key, hash))
        {
            context.Memory.Resize(bytes, 0);
            context.Share.Remove();
            Recount(stripe);
        }
    }

    private void Recount(Stripe<TEntry> stripe)
    {
        var table = stripe.Table;
        var keys = ((long)table.Count * (PlaceBytes + OuterBytes)) + (sizeof(char) * table.KeyLength);
        context.Memory.AddKeys(keys - stripe.CountedKeys);
        stripe.CountedKeys = keys;
    }

    /// <summary>Checks the next few places, in a circle, and forgets the buckets that equal fresh ones.</summary>
    private int SweepSome(Stripe<TEntry> stripe, long now, int places)
    {
        var forgotten = 0;
        for (var i = Math.Min(places, stripe.Table.Places); i > 0; i--)
        {
            stripe.Hand = stripe.Hand >= stripe.Table.Places ? 0 : stripe.Hand;
            ref var entry = ref stripe.Table.At(stripe.Hand++, out var key);
            if (key is not null && IsFresh(stripe, key, entry, now))
            {
                Remove(stripe, key, BucketTable<TEntry>.HashOf(key));
                forgotten++;
            }
            else if (key is not null && stripe.Table.ContentOf(ref entry) > 0)
            {
                // Pauses and resting limits end without a timer.
                Weigh(stripe, key, ref entry);
            }
        }

        return forgotten;
    }
}
