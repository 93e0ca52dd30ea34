using System.ComponentModel;
using Throttle.Client.Rules;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;

namespace Throttle.Client;

/// <summary>Returns references to Throttle's grains. No method makes a call, so an unknown rule is reported by the first call of the grain.</summary>
/// <remarks>
/// A process with <c>AddThrottleClient</c> or <c>AddThrottleGrains</c> knows the rules. It normalizes keys and follows renamed rules as
/// <see cref="IThrottle"/> does. In any other process, only the calls of <see cref="ThrottleDecisionExtensions"/> do that.
/// </remarks>
public static class ThrottleGrains
{
    /// <summary>Returns a bucket of a rule with any algorithm except <c>queue</c>, so also <c>leaky-bucket</c>.</summary>
    /// <param name="factory">The cluster client, or a grain's factory.</param>
    /// <param name="rule">The id of the rule.</param>
    /// <param name="key">One value for each key attribute of the rule.</param>
    /// <exception cref="ArgumentException">The number of values is wrong. In a process without the rules, the call that takes permits throws.</exception>
    public static ITokenBucketGrain GetTokenBucket(this IGrainFactory factory, string rule, params ReadOnlySpan<string> key) =>
        Get<ITokenBucketGrain>(factory, rule, key);

    /// <summary>Returns a bucket whose limit is given in code, so that the cluster needs no rule for it.</summary>
    /// <remarks>It is not the bucket of a stored rule with the same id. No override, plan or key conversion applies to it.</remarks>
    /// <param name="factory">The cluster client, or a grain's factory.</param>
    /// <param name="limit">
    /// From <see cref="LimitBy"/>; only its id and its limit count. Id and key identify the bucket. Under another limit, its used permits still count.
    /// </param>
    /// <param name="key">The values that identify the client.</param>
    /// <exception cref="ArgumentException">The limit is out of range, or the key is too long.</exception>
    public static InlineBucket GetInlineBucket(this IGrainFactory factory, Rule limit, params ReadOnlySpan<string> key)
    {
        ArgumentNullException.ThrowIfNull(factory);
        ArgumentNullException.ThrowIfNull(limit);
        return new(factory, limit.Limit, KeyOf([limit.Id, .. key]));
    }

    /// <inheritdoc cref="GetInlineBucket"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static InlineBucket GetTokenBucket(this IGrainFactory factory, Rule limit, params ReadOnlySpan<string> key) =>
        GetInlineBucket(factory, limit, key);

    /// <summary>Returns the work queue of a rule from <c>LimitBy.Queue</c>.</summary>
    /// <remarks>A rule from <c>LimitBy.LeakyBucket</c> counts permits and holds no work, so it needs <c>GetTokenBucket</c>.</remarks>
    /// <param name="factory">The cluster client, or a grain's factory.</param>
    /// <param name="rule">The id of the rule.</param>
    /// <param name="key">One value for each key attribute of the rule.</param>
    /// <exception cref="ArgumentException">The number of values is wrong. In a process without the rules, the call that takes permits throws.</exception>
    public static ILeakyBucketGrain GetLeakyBucket(this IGrainFactory factory, string rule, params ReadOnlySpan<string> key) =>
        Get<ILeakyBucketGrain>(factory, rule, key);

    /// <summary>Returns the grain that holds the cluster's rules.</summary>
    /// <param name="factory">The cluster client, or a grain's factory.</param>
    public static IRuleGrain GetRules(this IGrainFactory factory) => factory.GetRuleGrain();

    private static string KeyOf(ReadOnlySpan<string> key)
    {
        foreach (var value in key)
        {
            ArgumentNullException.ThrowIfNull(value, nameof(key));
        }

        return BucketKey.Of(key);
    }

    private static TGrain Get<TGrain>(IGrainFactory factory, string rule, ReadOnlySpan<string> values)
        where TGrain : IBucketGrain
    {
        ArgumentNullException.ThrowIfNull(factory);
        ArgumentException.ThrowIfNullOrWhiteSpace(rule);
        if (rule.Contains('/', StringComparison.Ordinal) || BucketGrainKey.IsInline(rule))
        {
            throw new ArgumentException($"'{ShownText.Of(rule)}' is not the id of a rule; pass id and key apart, such as (\"per-user\", \"42\").", nameof(rule));
        }

        var key = KeyOf(values);
        var given = BucketGrainKey.Of(rule, key);
        var grain = factory.GetThrottleGrain<TGrain>(given);
        if (CallersRules.Of(grain)?.Current is not { } set || set.IndexOf(rule) is not (>= 0 and var index))
        {
            return grain;
        }

        KeyValues.Check(set.Rules[index], values);
        var normal = BucketGrainKey.Of(set.Rules[index].BucketsId, set.Rules[index].NormalizeKey(key));
        return normal == given ? grain : factory.GetThrottleGrain<TGrain>(normal);
    }
}
