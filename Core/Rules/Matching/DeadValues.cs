using Throttle.Core.Limiters;
using Throttle.Core.Rules.Patterns;

namespace Throttle.Core.Rules.Matching;

/// <summary>Finds plans, members and keys of overrides that no ordinary HTTP request has. These texts are compared exactly.</summary>
internal static class DeadValues
{
    /// <summary>Returns one sentence for each such plan or member of a rule.</summary>
    public static IEnumerable<string> Of(Rule rule)
    {
        var values = rule.Plans?.All.Select(plan => plan.Value)
            ?? (rule.Limit as FairShareSpec)?.Weights.Select(weight => weight.Member);
        foreach (var value in values ?? [])
        {
            var attribute = rule.LimitBy!;
            var isPattern = value.Contains('*') || (AddressText.IsAddressAttribute(attribute) && AddressBlock.LooksLikeBlock(value));
            if (Describe(rule, attribute, value, NormalValue.Of(attribute, value), isPattern) is { } sentence)
            {
                yield return $"the limit for {sentence}";
            }
        }
    }

    /// <summary>Returns a sentence if the normalized key of an override is such a key; else null.</summary>
    public static string? OfOverride(Rule rule, string key)
    {
        if (KeyPattern.Of(key) is not { } pattern)
        {
            return null;
        }

        var values = rule.Key.Count > 1 ? BucketKey.Split(key) : [key];
        var parts = pattern.Kind == KeyPatternKind.End ? rule.Key.TakeLast(values.Count) : rule.Key;
        foreach (var (part, value) in parts.Zip(values))
        {
            if (part.Hashes && !part.IsCutBy(value.Trim('*')))
            {
                continue;
            }

            var normal = part.Normalize(NormalValue.Of(part.Attribute, value));
            if (value.StartsWith('*'))
            {
                // The star includes the first slash of a path.
                normal = normal.TrimStart('/');
            }

            if (Describe(rule, part.Attribute, value, normal, isPattern: false) is { } sentence)
            {
                return $"The override for {sentence}";
            }
        }

        return null;
    }

    private static string? Describe(Rule rule, string attribute, string value, string normal, bool isPattern)
    {
        var start = $"{ShownText.Of(attribute)} '{ShownText.Of(value)}' applies to no ordinary request";
        if (isPattern || (Spelling.IsPath(attribute) && IsRoute(value)))
        {
            return $"{start}; it is compared as plain text, so put the pattern into the match of another rule.";
        }

        return normal == value || RuleNames.IsForEnvoy(rule) ? null : $"{start}; write '{ShownText.Of(normal)}'.";
    }

    private static bool IsRoute(string path) => PathParameter.Escape(path) != path || ForeignPath.Translate(path).First() != path;
}
