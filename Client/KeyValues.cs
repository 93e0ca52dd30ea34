using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.Client;

/// <summary>Checks that a grain call has one value for each key attribute of its rule. Otherwise it would count in a bucket that nobody else uses.</summary>
internal static class KeyValues
{
    /// <summary>Checks values that are still apart. One value may also be a whole key, such as that of a <see cref="Decision"/>.</summary>
    /// <exception cref="ArgumentException">The number is wrong.</exception>
    public static void Check(Rule rule, ReadOnlySpan<string> key)
    {
        if (key is [var whole])
        {
            Check(rule, whole);
        }
        else if (key.Length != rule.Key.Count)
        {
            throw new ArgumentException(FaultOf(rule, key.Length), nameof(key));
        }
    }

    /// <summary>Checks a whole key. Any text is the key of a single attribute.</summary>
    /// <exception cref="ArgumentException">The number is wrong.</exception>
    public static void Check(Rule rule, string key)
    {
        var count = rule.Key.Count == 1 ? 1 : key.Length == 0 ? 0 : BucketKey.Split(key).Count;
        if (count != rule.Key.Count)
        {
            throw new ArgumentException(FaultOf(rule, count), nameof(key));
        }
    }

    private static string FaultOf(Rule rule, int count) => rule.Key.Count == 0
        ? $"Rule '{rule.Id}' has no key attributes, but the call has a key; pass no value, or give the rule a key."
        : $"Rule '{rule.Id}' has the key [{string.Join(", ", rule.Key.ToTexts())}], but the number of values is {count}; pass one value for each attribute.";
}
