using Throttle.Core.Limiters;

namespace Throttle.Grains.Interfaces;

/// <summary>Returns references to the grains of Throttle.</summary>
public static class GrainFactoryExtensions
{
    /// <summary>Returns the grain that owns a bucket. Keep the reference: creating one costs about as much as a call.</summary>
    /// <param name="factory">The cluster client, or a grain's factory.</param>
    /// <param name="limit">The limit of the rule.</param>
    /// <param name="ruleId">The id of the rule.</param>
    /// <param name="key">The key of the bucket within the rule.</param>
    public static IBucketGrain GetBucketGrain(this IGrainFactory factory, LimiterSpec limit, string ruleId, string key)
    {
        ArgumentNullException.ThrowIfNull(factory);
        var grainKey = BucketGrainKey.Of(ruleId, key);
        return limit is QueueSpec ? Get<ILeakyBucketGrain>(factory, "throttle-leaky-bucket", grainKey) : factory.GetTokenBucketGrain(grainKey);
    }

    /// <summary>Returns the grain that stores the rules.</summary>
    public static IRuleGrain GetRuleGrain(this IGrainFactory factory)
    {
        ArgumentNullException.ThrowIfNull(factory);
        return Get<IRuleGrain>(factory, "throttle-rules", IRuleGrain.Key);
    }

    /// <summary>Returns the grain of a <see cref="BucketGrainKey"/> that is not a queue.</summary>
    internal static ITokenBucketGrain GetTokenBucketGrain(this IGrainFactory factory, string grainKey) => Get<ITokenBucketGrain>(factory, "throttle-token-bucket", grainKey);

    private static TGrain Get<TGrain>(IGrainFactory factory, string type, string key)
        where TGrain : IGrainWithStringKey
    {
        try
        {
            return factory.GetGrain<TGrain>(key);
        }
        catch (ArgumentException)
        {
            // No known silo hosts Throttle at the moment. That is an outage, which the call reports, and not the caller's mistake.
            return factory.GetGrain<TGrain>(GrainId.Create(type, key));
        }
    }
}
