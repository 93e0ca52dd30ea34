using System.Text;
using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.Server.Http;

/// <summary>Limits the length of bucket keys to <see cref="ApiLimits.MaxKeyBytes"/>.</summary>
internal static class KeyLength
{
    /// <summary>Throws if a matching rule would form a longer key from these attributes.</summary>
    public static void Check(RuleSet rules, in Attributes attributes, string path)
    {
        if (CanBeTooLong(attributes))
        {
            CheckMatches(rules, attributes, path);
        }
    }

    /// <summary>Throws if the key is too long.</summary>
    /// <param name="key">The key.</param>
    /// <param name="what">The subject of the error message.</param>
    public static void Check(string key, string what)
    {
        if (Encoding.UTF8.GetByteCount(key) is > ApiLimits.MaxKeyBytes and var bytes)
        {
            throw new ApiProblemException(new ApiProblem(
                400, "key-too-long", $"{what} is {bytes} bytes long in UTF-8; use 0 to {ApiLimits.MaxKeyBytes}.")
            {
                Field = "key",
                Allowed = $"0 to {ApiLimits.MaxKeyBytes} bytes",
            });
        }
    }

    /// <summary>
    /// Whether the attributes together are long enough to exceed the limit. A UTF-16 unit becomes at most three bytes, and a separator or
    /// an escape adds one more. Few requests are that long, so most are matched with the rules only once.
    /// </summary>
    private static bool CanBeTooLong(in Attributes attributes)
    {
        var bytes = 0;
        for (var i = 0; i < attributes.Count; i++)
        {
            bytes += (3 * attributes[i].Value.Length) + 1;
        }

        return bytes > ApiLimits.MaxKeyBytes;
    }

    private static void CheckMatches(RuleSet rules, in Attributes attributes, string path)
    {
        var matches = new MatchBuffer(stackalloc int[16]);
        try
        {
            rules.Match(attributes, ref matches);
            foreach (var index in matches.Items)
            {
                var rule = rules.Rules[index];
                Check(rule.KeyOf(rules.AttributesFor(index, attributes)), $"The key that rule '{rule.Id}' forms from {path}attributes");
            }
        }
        finally
        {
            matches.Dispose();
        }
    }
}
