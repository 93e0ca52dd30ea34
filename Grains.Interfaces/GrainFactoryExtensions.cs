using Throttle.Core.Limiters;

namespace Throttle.Grains.Interfaces;

/// <summary>Returns references to the grains of Throttle.</summary>
public static class GrainFactoryExtensions
{
    /// <summary>The grain type behind each interface with a text key.</summary>
    internal static IReadOnlyDictionary<Type, string> GrainTypes { get; } = new Dictionary<Type, string>
    {
        [typeof(ITokenBucketGrain)] = "throttle-token-bucket",
        [typeof(ILeakyBucketGrain)] = "throttle-leaky-bucket",
        [typeof(IBulkWorkGrain)] = "throttle-leaky-bucket",
        [typeof(IDeadLetterGrain)] = "throttle-dead-letters",
        [typeof(IRuleGrain)] = "throttle-rules",
        [typeof(IAnswerGrain)] = "throttle-answers",
        [typeof(IAuditGrain)] = "throttle-audit",
        [typeof(IIdempotentAuditGrain)] = "throttle-audit",
        [typeof(ISearchTurnGrain)] = "throttle-search-turns",
        [typeof(IUsageGrain)] = "throttle-usage",
    };

    /// <summary>Returns the grain that owns a bucket. Keep the reference: creating one costs about as much as a call.</summary>
    /// <param name="factory">The cluster client, or a grain's factory.</param>
    /// <param name="limit">The limit of the rule.</param>
    /// <param name="ruleId">The id of the rule.</param>
    /// <param name="key">The key of the bucket within the rule.</param>
    public static IBucketGrain GetBucketGrain(this IGrainFactory factory, LimiterSpec limit, string ruleId, string key)
    {
        ArgumentNullException.ThrowIfNull(factory);
        var grainKey = BucketGrainKey.Of(ruleId, key);
        return limit is QueueSpec ? factory.GetThrottleGrain<ILeakyBucketGrain>(grainKey) : factory.GetTokenBucketGrain(grainKey);
    }

    /// <summary>Returns the grain that stores the rules.</summary>
    public static IRuleGrain GetRuleGrain(this IGrainFactory factory)
    {
        ArgumentNullException.ThrowIfNull(factory);
        return factory.GetThrottleGrain<IRuleGrain>(IRuleGrain.Key);
    }

    /// <summary>Returns the grain of a <see cref="BucketGrainKey"/> that is not a queue.</summary>
    internal static ITokenBucketGrain GetTokenBucketGrain(this IGrainFactory factory, string grainKey) =>
        factory.GetThrottleGrain<ITokenBucketGrain>(grainKey);

    /// <inheritdoc cref="GetThrottleGrain"/>
    internal static IBatchGrain GetBatchGrain(this IGrainFactory factory, long key)
    {
        try
        {
            return factory.GetGrain<IBatchGrain>(key);
        }
        catch (ArgumentException)
        {
            var id = GrainId.Create(GrainType.Create("throttle-batch"), GrainIdKeyExtensions.CreateIntegerKey(key));
            return factory.GetGrain<IBatchGrain>(id);
        }
    }

    /// <summary>Returns a grain, also while the factory does not know its type, as for a minute after a restart.</summary>
    internal static TGrain GetThrottleGrain<TGrain>(this IGrainFactory factory, string key)
        where TGrain : IGrainWithStringKey
    {
        try
        {
            return factory.GetGrain<TGrain>(key);
        }
        catch (ArgumentException)
        {
            // No known silo hosts Throttle at the moment. That is an outage, which the call reports, and not the caller's mistake.
            return factory.GetGrain<TGrain>(GrainId.Create(GrainTypes[typeof(TGrain)], key));
        }
    }
}
