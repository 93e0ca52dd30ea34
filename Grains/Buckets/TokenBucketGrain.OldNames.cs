using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Buckets;

/// <content>The interfaces from before version 0.1.0. They have no methods of their own.</content>
internal sealed partial class TokenBucketGrain : IConcurrencyGrain, IFixedWindowGrain, ISlidingLogGrain, ISlidingWindowGrain, ISpacingGrain;
