using System.Text;
using Microsoft.AspNetCore.Http;
using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.Server.Http;

/// <summary>Puts the warnings about rules into answers.</summary>
internal static class WarningAnswers
{
    /// <summary>The header of an edit whose body has no place for warnings.</summary>
    public const string Header = "Rule-Warning";

    /// <summary>The description of this header.</summary>
    public const string Meaning = "The first likely mistake, with escapes as in a URL. GET /v1/rules lists the others.";

    private const int MostListed = 100;

    // Even with every character escaped, the headers then fit into the 4 kB that nginx reads by default.
    private const int MaxHeaderLength = 300;

    /// <summary>Returns the warnings for a body; null if there are none.</summary>
    public static List<Bodies.RuleWarning>? ListOf(IReadOnlyList<Rule> rules)
    {
        var warnings = RuleWarnings.Of(rules).Take(MostListed).Select(one => new Bodies.RuleWarning(one.Rule, one.Message)).ToList();
        return warnings.Count > 0 ? warnings : null;
    }

    /// <summary>Sets the header if there is a warning.</summary>
    public static void SetHeader(HttpResponse response, IReadOnlyList<Rule> rules)
    {
        if (RuleWarnings.Of(rules).FirstOrDefault() is { } first)
        {
            var text = ShownText.Cut(first.ToString(), MaxHeaderLength);
            response.Headers[Header] = string.Concat(text.EnumerateRunes().Select(Escape));
        }
    }

    private static string Escape(Rune character) =>
        character.Value is >= ' ' and <= '~' and not '%' ? character.ToString() : Uri.EscapeDataString(character.ToString());
}
