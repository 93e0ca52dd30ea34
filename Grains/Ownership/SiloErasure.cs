using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Ownership;

/// <summary>Finds the buckets of a customer by the keys of their grains.</summary>
internal static class SiloErasure
{
    public static bool Has(CustomerKeys customer, string grainKey) => BucketGrainKey.Parse(grainKey) is var (owner, key) && customer.Has(owner, key);

    /// <summary>Searches a silo's buckets on another thread, because there can be millions.</summary>
    public static Task<string[]> FindAsync(OwnedBuckets buckets, CustomerKeys customer) =>
        Task.Run(() => buckets.GrainKeys.Where(key => Has(customer, key)).ToArray());
}
