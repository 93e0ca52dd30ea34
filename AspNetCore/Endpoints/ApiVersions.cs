using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Routing.Patterns;

namespace Throttle.AspNetCore.Endpoints;

/// <summary>Spells the version in a route of the library Asp.Versioning, for which <c>1</c>, <c>01</c> and <c>1.0</c> are equal.</summary>
/// <remarks>A text that is no version stays as it is.</remarks>
internal static partial class ApiVersions
{
    /// <summary>Whether a parameter is such a version.</summary>
    public static bool IsIn(RoutePatternParameterPart parameter) =>
        parameter.ParameterPolicies.Any(policy => "apiVersion".Equals(policy.Content, StringComparison.OrdinalIgnoreCase));

    /// <summary>Returns the version without leading zeros, and without the minor version 0.</summary>
    public static string ShortFormOf(string text) => text is [>= '0' and <= '9'] ? text : Spell(text, minorZero: "");

    /// <summary>Returns the version without leading zeros, and with its minor version.</summary>
    public static string LongFormOf(string text) => Spell(text, minorZero: ".0");

    private static string Spell(string text, string minorZero)
    {
        var match = Version().Match(text);
        if (!match.Success)
        {
            return text;
        }

        var parts = match.Groups;
        var minor = parts["minor"].Value is "" or "0" ? minorZero : $".{parts["minor"].Value}";
        return string.Concat(parts["date"].Value, parts["major"].Value, minor, parts["status"].Value);
    }

    [GeneratedRegex(
        @"^(?<date>[0-9]{4}-[0-9]{2}-[0-9]{2}\.)?0*(?<major>[1-9][0-9]*|0)(\.0*(?<minor>[1-9][0-9]*|0))?(?<status>-[a-zA-Z].*)?\z",
        RegexOptions.ExplicitCapture,
        Timeout.Infinite)]
    private static partial Regex Version();
}
