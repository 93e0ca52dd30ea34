using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Tables;

namespace Throttle.Core.Local;

/// <summary>Creates the buckets of a rule.</summary>
internal static class RuleBuckets
{
    /// <summary>Creates an empty map for a rule.</summary>
    /// <param name="rule">The rule.</param>
    /// <param name="context">The objects that all maps share.</param>
    /// <param name="sequence">See <see cref="IRuleBuckets.Sequence"/>.</param>
    public static IRuleBuckets Create(PlacedRule rule, TableContext context, long sequence) => IsMixed(rule.Rule, context)
        ? new MixedBucketMap(rule, context, sequence)
        : rule.Rule.Limit.Accept(new Maker(rule, context, sequence), context.NewLeaseId);

    /// <summary>Whether the keys of a rule can have different types of state, so that they need a <see cref="MixedBucketMap"/>.</summary>
    public static bool IsMixed(Rule rule, TableContext context) =>
        rule.HasOwnLimits || context.Overrides.Of(rule.BucketsId).Any(value => HasOtherState(rule, value));

    /// <summary>Whether an override has the rule's algorithm with another type of state, such as several bandwidths instead of one.</summary>
    public static bool HasOtherState(Rule rule, KeyOverride value) =>
        value.Limit.Kind == rule.Limit.Kind && rule.Limit.Kind.StateKinds.Count > 1 && SharedLimiter.Of(value.Limit).GetType() != SharedLimiter.Of(rule.Limit).GetType();

    private sealed class Maker(PlacedRule rule, TableContext context, long sequence) : ILimiterVisitor<IRuleBuckets>
    {
        public IRuleBuckets Visit<TState>(ILimiter<TState> limiter)
            where TState : struct => new BucketMap<TState>(rule, limiter, context, sequence);
    }
}
