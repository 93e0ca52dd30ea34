namespace Throttle.Grains.Interfaces;

/// <summary>A <see cref="BucketReply.GrantNumber"/> has a hash of its bucket in the upper half, and a count in the lower one.</summary>
/// <remarks>The hash finds a caller's mistake. It is no proof, because a caller of grains can also reset any bucket.</remarks>
internal static class GrantNumbers
{
    private const uint CountBits = 0xFFFF;

    public static uint Of(GrainId bucket, uint count) => (bucket.Key.GetUniformHashCode() & ~CountBits) | (count & CountBits);

    public static bool MayBeOf(GrainId bucket, uint number) => number == 0 || number == Of(bucket, number);
}
