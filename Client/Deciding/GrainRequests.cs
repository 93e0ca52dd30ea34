using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;

namespace Throttle.Client.Deciding;

/// <summary>Turns a call of a bucket's grain into the request that an <see cref="IThrottle"/> gets for the same rule and key.</summary>
internal static class GrainRequests
{
    /// <summary>Returns the rule and the normalized key of a grain.</summary>
    /// <exception cref="ArgumentException">The grain has no rule, or its key has the wrong number of values.</exception>
    public static (Rule Rule, string Key) BucketOf(RuleSet set, ITokenBucketGrain grain)
    {
        var (name, key) = BucketGrainKey.Parse(grain.GetPrimaryKeyString());

        // A process that knew the rules has named a renamed rule by the id of its buckets. Any other has used the rule's own id.
        var index = set.IndexOf(set.RuleIdOf(name));
        if (index < 0)
        {
            throw new UnknownRuleException(name, set);
        }

        var rule = set.Rules[index];
        KeyValues.Check(rule, key);
        return (rule, rule.NormalizeKey(key));
    }

    /// <summary>Adds the grain's rule and key to a request.</summary>
    /// <exception cref="ArgumentException">The request names another bucket.</exception>
    public static ThrottleRequest Complete(RuleSet set, ITokenBucketGrain grain, in ThrottleRequest request, string? plan)
    {
        var (rule, key) = BucketOf(set, grain);
        if (request.Rule is { } otherRule && set.RuleIdOf(otherRule) != rule.Id)
        {
            throw new ArgumentException(
                $"The request names the rule '{ShownText.Of(otherRule)}', but the grain belongs to '{rule.Id}'; leave Rule out.",
                nameof(request));
        }

        if (request.Key is { } otherKey && rule.NormalizeKey(otherKey) != key)
        {
            throw new ArgumentException(
                $"The request names the key '{ShownText.Of(set.ConcealKey(rule.Id, otherKey))}', "
                + $"but the grain has the key '{ShownText.Of(key)}'; leave Key out.",
                nameof(request));
        }

        var named = request with { Rule = rule.Id, Key = key };
        var readsAttributes = rule.HasOwnLimits || rule.Cost.Terms is not null || rule.Overflow is not null;
        return readsAttributes ? named with { Attributes = AttributesOf(set, rule, named, plan) } : named;
    }

    /// <summary>Adds the plan and the values of the key, which a limit or a cost may depend on.</summary>
    private static Attributes AttributesOf(RuleSet set, Rule rule, in ThrottleRequest request, string? plan)
    {
        var given = request.Attributes;
        List<(string Name, string Value)> all = [.. given];
        var chain = set.ChainOf(set.IndexOf(rule.Id));
        string[] planAttributes = [.. chain.Select(index => set.Rules[index].LimitBy).OfType<string>()];
        if (plan is not null && planAttributes.Length > 0)
        {
            AddIfMissing(all, planAttributes[0], plan);
        }

        List<string> values = rule.Key.Count == 1 ? [request.Key!] : BucketKey.Split(request.Key!);
        for (var i = 0; i < rule.Key.Count; i++)
        {
            AddIfMissing(all, rule.Key[i].Attribute, values[i]);
        }

        // With a key and no plan, a bucket would keep the plan of its last caller. An empty plan is the rule's default limit.
        foreach (var attribute in planAttributes)
        {
            AddIfMissing(all, attribute, "");
        }

        return [.. all];
    }

    private static void AddIfMissing(List<(string Name, string Value)> all, string name, string value)
    {
        if (!all.Exists(known => known.Name == name))
        {
            all.Add((name, value));
        }
    }
}
