using Throttle.AspNetCore.Requests;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Server.Envoy;

/// <summary>The buckets of the rules that apply to one descriptor, under any reading of its path.</summary>
/// <remarks>
/// Usually one request to the throttle asks them all. Each rule is asked by name if the descriptor has several readings, or if one of its rules
/// cannot be asked like the others.
/// </remarks>
internal sealed class MatchedRules
{
    private readonly List<Bucket> _buckets = [];
    private Dictionary<string, long>? _overflowPrices;
    private readonly Attributes _attributes;
    private bool _asksByName;

    public MatchedRules(RuleSet set, string domain, EnvoyDescriptor descriptor, EnvoyOptions options)
    {
        var names = EnvoyDescriptor.NamesOf(descriptor.Entries.Select(entry => entry.Key));
        Attributes AttributesOf(EnvoyEntry[] entries, OtherSpellings spellings) => RequestReader.ForAnyBackend(
            RequestReader.AttributesOf([.. names.Zip(entries.Select(entry => entry.Value).Append(domain))], options.Ignored), spellings);

        var normal = descriptor.Normalize();
        _attributes = AttributesOf(normal, options.Spellings);
        Add(set, _attributes, _ => true);
        var ordinary = _buckets.Count;
        foreach (var reading in Enumerable.Range(1, descriptor.CountReadings(options.Spellings) - 1))
        {
            Add(set, AttributesOf((descriptor with { Reading = reading }).Normalize(), options.Spellings), _ => true);
        }

        // These values may end in a query.
        var ofWhole = options.Spellings & (OtherSpellings.PathCase | OtherSpellings.Aliases);
        foreach (var spelled in normal.AsSpan().SequenceEqual(descriptor.Entries) ? [] : new[] { descriptor.NormalizeWhole(), descriptor.Entries })
        {
            Add(set, AttributesOf(spelled, ofWhole), rule => !_buckets.Exists(bucket => bucket.Rule == rule.Id) && NamesSpelling(rule));
        }

        _asksByName |= _buckets.Count > ordinary;
    }

    /// <summary>The answer of an enforced rule that cannot use the values, such as a cost that is not a number; null if there is none.</summary>
    public Decision? Refusal { get; private set; }

    /// <summary>The id of a rule of the algorithm <c>concurrency</c>; null if there is none.</summary>
    public string? LeasingRule => _buckets.Find(bucket => bucket.IsLeased)?.Rule;

    /// <summary>Returns the permits that a hit takes from a rule. A rule with leases takes none.</summary>
    public long PriceOf(Rule rule) => _buckets.Find(bucket => bucket.Rule == rule.Id) is { IsLeased: false } found
        ? found.Price
        : _overflowPrices?.GetValueOrDefault(rule.Id) ?? 0;

    /// <summary>Returns the requests that ask each bucket once.</summary>
    /// <param name="hits">The hits, 0 or more.</param>
    /// <param name="takesLeases">Whether the caller will end leases. Otherwise their rules are asked for nothing, so that only a block refuses.</param>
    public ThrottleRequest[] RequestsFor(long hits, bool takesLeases = false)
    {
        var units = Math.Min(hits, Limits.MaxPermits / _buckets.Aggregate(1L, (most, bucket) => Math.Max(most, bucket.Price)));
        return _asksByName || (!takesLeases && LeasingRule is not null)
            ? [.. _buckets.Select(bucket => new ThrottleRequest(bucket.Attributes, bucket.IsLeased && !takesLeases ? 0 : units) { Rule = bucket.Rule })]
            : [new(_attributes, units)];
    }

    /// <summary>Whether a rule has a pattern such as <c>/search?*</c>, which cannot match the normal form.</summary>
    private static bool NamesSpelling(Rule rule) => rule.Match.Any(
        condition => condition.Kind == ConditionKind.Matches && condition.Patterns.Any(pattern => !RequestReader.IsNormal(condition.Attribute, pattern)));

    private void Add(RuleSet set, Attributes attributes, Func<Rule, bool> isWanted)
    {
        var matches = new MatchBuffer(stackalloc int[16]);
        try
        {
            set.Match(attributes, ref matches);
            foreach (var index in matches.Items)
            {
                if (isWanted(set.Rules[index]))
                {
                    Add(set, index, attributes);
                }
            }
        }
        finally
        {
            matches.Dispose();
        }
    }

    private void Add(RuleSet set, int index, Attributes written)
    {
        var attributes = set.AttributesFor(index, written);
        var key = set.Rules[index].KeyOf(attributes);
        var rule = set.RuleFor(index, key, CallerText.Of(set.Rules[index].LimitBy is { } by ? attributes.FindPlan(by) ?? "" : null, null));
        try
        {
            _ = set.CycleOf(index, attributes);
            if (!_buckets.Exists(bucket => (bucket.Rule, bucket.Key) == (rule.Id, key)))
            {
                _buckets.Add(new(rule.Id, key, written, rule.CostOf(attributes, 1), rule.Limit is ConcurrencySpec));
                AddOverflowPrices(set, index, attributes);
            }
        }
        catch (ArgumentException)
        {
            // The end user may have chosen the value, and an error would let the request pass.
            _asksByName = true;
            Refusal ??= rule.Mode == RuleMode.Enforce ? new(rule, key, LimiterDecision.TooLarge(0, 0, 0), 0) : null;
        }
    }

    private void AddOverflowPrices(RuleSet set, int index, Attributes attributes)
    {
        for (var target = set.OverflowOf(index); target >= 0; target = set.OverflowOf(target))
        {
            _overflowPrices ??= new(StringComparer.Ordinal);
            _overflowPrices[set.Rules[target].Id] = set.Rules[target].FindPrice(attributes) ?? 0;
        }
    }

    private sealed record Bucket(string Rule, string Key, Attributes Attributes, long Price, bool IsLeased);
}
