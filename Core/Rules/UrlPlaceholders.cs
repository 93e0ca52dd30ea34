using System.Text.RegularExpressions;

namespace Throttle.Core.Rules;

/// <summary>Finds text in <see cref="Delivery.Url"/> that its author expects Throttle to replace.</summary>
/// <remarks>A valid URL gets a warning and not a fault: stored rules must always load, and so must a rule file after an upgrade.</remarks>
internal static partial class UrlPlaceholders
{
    /// <summary>The fix, for messages.</summary>
    public const string Advice = "use a fixed URL, whose receiver finds the key in the header Throttle-Key";

    /// <summary>Returns the warning about a valid rule, if it has one. It omits the rest of the URL, which may hold a secret.</summary>
    public static IEnumerable<string> Warnings(Rule rule)
    {
        if (rule.Deliver?.Url is not { } url)
        {
            yield break;
        }

        if (FindBraced(url) is { } braced)
        {
            yield return $"{Describe(braced)}; {Advice}, or write literal braces as %7B and %7D.";
        }
        else if (FindKeyAttribute(url, rule) is { } attribute)
        {
            yield return $"{Describe(attribute)}; {Advice}.";
        }
    }

    /// <summary>Returns the first placeholder such as <c>{user}</c>, <c>${user}</c> or <c>{{user}}</c>; null if there is none.</summary>
    public static string? FindBraced(string url) => Braced().Match(url) is { Success: true } match ? match.Value : null;

    /// <summary>Real URLs have parts such as <c>$batch</c>, so a form without braces counts only with a name from the key.</summary>
    private static string? FindKeyAttribute(string url, Rule rule)
    {
        var forms = rule.Key.SelectMany(part => new[] { $":{part.Attribute}", $"${part.Attribute}", $"<{part.Attribute}>" });
        var parts = url.Split(['/', '?', '&', '=', '#']);
        return parts.Intersect(forms, StringComparer.Ordinal).FirstOrDefault();
    }

    private static string Describe(string placeholder) =>
        $"deliver.url has '{ShownText.Of(placeholder)}', but Throttle fills in no placeholders";

    /// <summary>Braces around a quote are JSON in a query.</summary>
    [GeneratedRegex("""\$?\{+[^{}"]*\}+""", RegexOptions.NonBacktracking)]
    private static partial Regex Braced();
}
