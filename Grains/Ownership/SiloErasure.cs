using Throttle.Core.Inline;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Ownership;

/// <summary>Finds the buckets of a customer by the keys of their grains.</summary>
internal static class SiloErasure
{
    /// <summary>Returns the owner and the key as <see cref="CustomerKeys"/> takes them.</summary>
    public static (string Owner, string Key) NameOf(string grainKey)
    {
        var (owner, key) = BucketGrainKey.Parse(grainKey);
        return (BucketGrainKey.IsInline(owner) ? InlineCall.CountedAs(owner[1..]) : owner, key);
    }

    public static bool Has(CustomerKeys customer, string grainKey) => NameOf(grainKey) is var (owner, key) && customer.Has(owner, key);

    public static bool MayHave(CustomerKeys customer, string grainKey) => NameOf(grainKey) is var (owner, key) && customer.MayHave(owner, key);

    /// <summary>Searches a silo's buckets on another thread, because there can be millions.</summary>
    public static Task<string[]> FindAsync(OwnedBuckets buckets, CustomerKeys customer) =>
        Task.Run(() => buckets.GrainKeys.Where(key => MayHave(customer, key)).ToArray());

    /// <summary>Drops the rows of a customer's stored buckets. The erasure of a bucket would miss its row if the grain starts on another silo.</summary>
    public static Task DropRowsAsync(OwnedBuckets buckets, CustomerKeys customer) => Task.Run(() =>
    {
        foreach (var table in buckets.Tables.Where(table => table.Asleep > 0))
        {
            foreach (var (key, row) in table.Buckets.Where(entry => entry.Value is StoredRow && Has(customer, BucketGrainKey.Of(table.Owner, entry.Key))))
            {
                table.Drop(key, row, buckets.Clock.Now, isUrgent: true);
            }
        }
    });
}
