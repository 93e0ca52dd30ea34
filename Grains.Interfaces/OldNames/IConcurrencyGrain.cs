using System.ComponentModel;

namespace Throttle.Grains.Interfaces;

/// <summary>The name for a bucket of a <c>concurrency</c> rule before version 0.1.0. It reaches the same grain as <see cref="ITokenBucketGrain"/>.</summary>
[Alias("throttle.IConcurrencyGrain"), EditorBrowsable(EditorBrowsableState.Never)]
public interface IConcurrencyGrain : IBucketGrain;
