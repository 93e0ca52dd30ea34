using System.Globalization;
using Throttle.Core.Fields;
using Throttle.Core.Limiters;

namespace Throttle.Core.Rules;

/// <summary>
/// The cost of one unit of a request: a number of permits, the value of a numeric attribute, or a sum such as <c>input + 6 * output</c>.
/// </summary>
/// <param name="Permits">The constant part, 0 to <see cref="Limits.MaxPermits"/>.</param>
/// <param name="Terms">The parts that come from attributes; null for none. A request that lacks one of them does not match the rule.</param>
public readonly record struct Cost(long Permits, ValueList<CostTerm>? Terms = null)
{
    /// <summary>One permit.</summary>
    public static Cost One { get; } = new(1);

    /// <summary>The value of an attribute.</summary>
    public static Cost Of(string attribute) => new(0, [new(1, attribute)]);

    /// <summary>Reads <c>10</c>, <c>bytes</c> or <c>2 + input + 6 * output</c>. A part that is none of these becomes an attribute's name.</summary>
    public static Cost Parse(string text)
    {
        var permits = 0L;
        var terms = new List<CostTerm>();
        foreach (var part in text.Split('+', StringSplitOptions.TrimEntries))
        {
            if (ReadNumber(part) is { } number)
            {
                permits = Math.Min(permits, Limits.MaxPermits) + number;
                continue;
            }

            var factors = part.Split('*', StringSplitOptions.TrimEntries);
            terms.Add(factors.Length != 2 ? new(1, part)
                : ReadNumber(factors[0]) is { } first ? new(first, factors[1])
                : ReadNumber(factors[1]) is { } second ? new(second, factors[0])
                : new(1, part));
        }

        return new(permits, terms.Count == 0 ? null : [.. terms]);
    }

    /// <summary>Whether the attribute is a part of the cost.</summary>
    internal bool Needs(string attribute) => (Terms ?? []).Any(term => string.Equals(term.Attribute, attribute, StringComparison.Ordinal));

    /// <summary>The text in a rule file.</summary>
    public override string ToString() => Terms is null
        ? Permits.ToString(CultureInfo.InvariantCulture)
        : string.Join(" + ", Terms.Select(term => term.ToString()).Concat(Permits == 0 ? [] : [Permits.ToString(CultureInfo.InvariantCulture)]));

    private static long? ReadNumber(string text) =>
        WholeNumbers.TryParse(text, out var number) && number <= Limits.MaxPermits ? number : null;
}
