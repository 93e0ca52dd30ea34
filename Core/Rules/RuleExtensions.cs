using System.ComponentModel;
using Throttle.Core.Fields;
using Throttle.Core.Limiters;

namespace Throttle.Core.Rules;

/// <summary>Computes a request's key and cost under a rule, and the effect of the rule's settings.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RuleExtensions
{
    /// <summary>
    /// Returns the key of the bucket for a request; see <see cref="BucketKey"/>. With one key attribute it is the value that its
    /// <see cref="KeyPart"/> makes, and nothing is allocated if that equals the attribute's value. Without key attributes it is empty.
    /// </summary>
    /// <param name="rule">The rule.</param>
    /// <param name="attributes">The request's attributes.</param>
    /// <param name="missing">Replaces key attributes that the request lacks; null when it must have all of them.</param>
    /// <exception cref="ArgumentException">The request lacks a key attribute, so the rule does not match it.</exception>
    public static string KeyOf(this Rule rule, in Attributes attributes, string? missing = null)
    {
        ArgumentNullException.ThrowIfNull(rule);
        var parts = rule.Key.AsSpan();
        if (parts.Length <= 1)
        {
            return parts.IsEmpty ? "" : ValueOf(rule, attributes, parts[0], missing);
        }

        var values = new string[parts.Length];
        for (var i = 0; i < parts.Length; i++)
        {
            values[i] = ValueOf(rule, attributes, parts[i], missing);
        }

        return BucketKey.Of(values);
    }

    /// <summary>
    /// Converts a key to the form that the rule makes of its values, so that other spellings find the same bucket. A text with the wrong
    /// number of values is returned unchanged, and so is a key that is already normalized.
    /// </summary>
    /// <remarks>
    /// For a part with <c>|hash</c>, the key may have the secret or its hash. If such a rule gets the wrong number of values, any of them
    /// may be the secret, so all are hashed.
    /// </remarks>
    public static string NormalizeKey(this Rule rule, string key)
    {
        ArgumentNullException.ThrowIfNull(rule);
        ArgumentNullException.ThrowIfNull(key);
        var parts = rule.Key.AsSpan();
        if (parts.Length == 1)
        {
            return parts[0].Normalize(key);
        }

        foreach (var part in parts)
        {
            if (!part.IsPlain)
            {
                return NormalizeSeveral(rule, key);
            }
        }

        return key;
    }

    /// <summary>Returns the parts of a key as written in a rule file.</summary>
    public static ValueList<string> ToTexts(this ValueList<KeyPart> key)
    {
        ArgumentNullException.ThrowIfNull(key);
        return [.. key.Select(part => part.ToString())];
    }

    /// <summary>Whether these attributes have any that makes the rule's cost.</summary>
    internal static bool IsPricedBy(this Rule rule, in Attributes attributes)
    {
        foreach (var term in rule.Cost.Terms ?? [])
        {
            if (attributes.Find(term.Attribute) is not null)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the permits that a rule takes for one unit; null if an attribute of its cost is missing or invalid.</summary>
    internal static long? FindPrice(this Rule rule, in Attributes attributes)
    {
        try
        {
            return rule.CostOf(attributes, 1);
        }
        catch (ArgumentException)
        {
            return null;
        }
    }

    /// <summary>Returns the permits that a request costs under a rule: its units times the rule's cost.</summary>
    /// <param name="rule">The rule.</param>
    /// <param name="attributes">The request's attributes.</param>
    /// <param name="units">The units asked for, 0 to <see cref="Limits.MaxPermits"/>.</param>
    /// <returns>The permits, 0 to <see cref="Limits.MaxPermits"/>.</returns>
    /// <exception cref="ArgumentException">
    /// The units are out of range; or the cost attribute is missing, or not a whole number from 0 to <see cref="Limits.MaxPermits"/>; or
    /// the product is larger than that.
    /// </exception>
    public static long CostOf(this Rule rule, in Attributes attributes, long units)
    {
        ArgumentNullException.ThrowIfNull(rule);
        if (units is < 0 or > Limits.MaxPermits)
        {
            throw new ArgumentException($"cost is {units}; use 0 to {Limits.MaxPermits}.", nameof(units));
        }

        Int128 price = rule.Cost.Permits;
        foreach (var (factor, attribute) in rule.Cost.Terms ?? [])
        {
            price += (Int128)factor * ValueOf(rule, attributes, attribute);
        }

        var cost = price * units;
        return cost <= Limits.MaxPermits
            ? (long)cost
            : throw new ArgumentException(
                $"Rule '{rule.Id}': the cost is {units} times {price}, which is {cost}; use 0 to {Limits.MaxPermits}.",
                nameof(units));
    }

    /// <summary>
    /// Whether a cluster keeps the rule's buckets in storage. That depends on <see cref="Rule.Durability"/>. For
    /// <see cref="Durability.Auto"/> it is true when a spent bucket of any plan needs more than a minute to refill; see
    /// <see cref="LimiterSpec.RefillTicks"/>. Queues and lockouts are persisted unless the rule says otherwise.
    /// </summary>
    public static bool IsPersisted(this Rule rule)
    {
        ArgumentNullException.ThrowIfNull(rule);
        return rule.Durability == Durability.Persisted
            || (rule.Durability == Durability.Auto && (rule.Plans is null ? IsLasting(rule.Limit) : rule.AllLimits.Any(IsLasting)));

        static bool IsLasting(LimiterSpec limit) => limit is QueueSpec or { HasLockout: true } || limit.RefillTicks > TimeSpan.TicksPerMinute;
    }

    /// <summary>
    /// Whether clients may take permits ahead. The rule must be enforced, and have one limit for all callers. Its buckets must
    /// live in the memory of one region, and its algorithm must support it. It must have no overflow.
    /// </summary>
    public static bool MayPrefetch(this Rule rule)
    {
        ArgumentNullException.ThrowIfNull(rule);
        return rule is { Mode: RuleMode.Enforce, AcrossRegions: false, HasOwnLimits: false, Limit.CanPrefetch: true, Overflow: null }
            && rule.Prefetch != Prefetch.Off && !rule.IsPersisted();
    }

    /// <summary>
    /// Returns how the rule's buckets are carried over from its previous version: as <see cref="Rule.OnChange"/> says. But if the algorithm
    /// changes to or from a queue, or to or from one without buckets, the buckets are new.
    /// </summary>
    public static OnChange OnChangeFrom(this Rule rule, Rule before)
    {
        ArgumentNullException.ThrowIfNull(rule);
        ArgumentNullException.ThrowIfNull(before);
        return rule.Limit is QueueSpec != before.Limit is QueueSpec || HasBuckets(rule) != HasBuckets(before) ? OnChange.Reset : rule.OnChange;
    }

    /// <summary>Whether the rule's lost buckets start spent. A spacing and a queue protect a receiver that allows no burst.</summary>
    internal static bool PresumesUse(this Rule rule) =>
        (rule.OnError == OnError.Deny || rule.Limit is SpacingSpec or QueueSpec) && !rule.IsPersisted();

    private static bool HasBuckets(Rule rule) => rule.AllLimits.Any(limit => limit.HasBuckets);

    private static string NormalizeSeveral(Rule rule, string key)
    {
        var parts = rule.Key.AsSpan();
        var values = BucketKey.Split(key);
        if (values.Count != parts.Length)
        {
            return rule.HashesKey() ? BucketKey.Of([.. values.Select(KeyHash.Normalize)]) : key;
        }

        var normalized = new string[parts.Length];
        for (var i = 0; i < parts.Length; i++)
        {
            normalized[i] = parts[i].Normalize(values[i]);
        }

        return BucketKey.Of(normalized);
    }

    private static string ValueOf(Rule rule, in Attributes attributes, KeyPart part, string? missing)
    {
        var value = part.ConvertAttribute(Need(rule, attributes, part.Attribute, missing));
        return attributes.AreBoundInKeys ? BucketKey.Bound(value) : value;
    }

    private static long ValueOf(Rule rule, in Attributes attributes, string name)
    {
        var text = Need(rule, attributes, name);
        return WholeNumbers.TryParse(text, out var value)
            && value <= Limits.MaxPermits
            ? value
            : throw new ArgumentException(
                $"Rule '{rule.Id}': the cost attribute '{name}' is '{ShownText.Of(text)}'; "
                + $"use a whole number from 0 to {Limits.MaxPermits}.",
                nameof(attributes));
    }

    private static string Need(Rule rule, in Attributes attributes, string name, string? missing = null) =>
        attributes.Find(name)
        ?? missing
        ?? throw new ArgumentException($"Rule '{rule.Id}' needs the attribute '{name}'; the request lacks it.", nameof(attributes));
}
