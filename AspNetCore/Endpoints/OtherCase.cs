using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;

namespace Throttle.AspNetCore.Endpoints;

/// <summary>
/// Spells a plain path with the capitals of its route, and with the names of enums in another case. Such an alias tells the rules that
/// these segments name a plan in any case, which the code of a short link must not.
/// </summary>
internal sealed class OtherCase
{
    // For each segment; null if it has no other spelling.
    private readonly Func<string, string>?[] _spellers;

    private OtherCase(Func<string, string>?[] spellers) => _spellers = spellers;

    /// <summary>Returns that of a route; null if it has neither capitals nor such names.</summary>
    /// <param name="endpoint">The endpoint of the route.</param>
    /// <param name="fixedValueOf">Returns the only value of a parameter; null if it may have any.</param>
    /// <param name="typed">Its typed values.</param>
    public static OtherCase? Of(RouteEndpoint endpoint, Func<string, string?> fixedValueOf, TypedValue[] typed)
    {
        var spellers = endpoint.RoutePattern.PathSegments.Select(SpellerOf).ToArray();
        return Array.TrueForAll(spellers, speller => speller is null) ? null : new(spellers);

        Func<string, string>? SpellerOf(RoutePatternPathSegment segment) => segment.Parts switch
        {
            [RoutePatternLiteralPart literal] => SpellerOfText(literal.Content),
            [RoutePatternParameterPart parameter] when fixedValueOf(parameter.Name) is { } text => SpellerOfText(text),
            [RoutePatternParameterPart parameter] when HasNames(parameter) => SwapCase,
            [RoutePatternParameterPart parameter] => SpellerOfOwnType(Array.Find(typed, value => value.Name == parameter.Name)),
            _ => null,
        };

        bool HasNames(RoutePatternParameterPart parameter) =>
            RouteValueForms.HasNames(parameter, HandlerParameters.TypeOf(endpoint, parameter.Name));
    }

    public PathString Spell(PathString plain)
    {
        var segments = (plain.Value ?? "").Split('/');
        for (var i = 0; i < _spellers.Length && i + 1 < segments.Length; i++)
        {
            segments[i + 1] = _spellers[i]?.Invoke(segments[i + 1]) ?? segments[i + 1];
        }

        return new(string.Join('/', segments));
    }

    private static Func<string, string>? SpellerOfText(string declared) =>
        declared.Any(char.IsUpper) ? text => text.Equals(declared, StringComparison.OrdinalIgnoreCase) ? declared : text : null;

    /// <summary>Only the type's code knows whether it ignores case.</summary>
    private static Func<string, string>? SpellerOfOwnType(TypedValue? typed)
    {
        return typed is { OwnType: not null } ? Spell : null;

        string Spell(string text)
        {
            var other = SwapCase(text);
            return other != text && typed.Form(other) == text ? other : text;
        }
    }

    private static string SwapCase(string name) => name.Any(char.IsLower) ? name.ToUpperInvariant() : name.ToLowerInvariant();
}
