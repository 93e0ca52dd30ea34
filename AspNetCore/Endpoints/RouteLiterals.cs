using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing.Patterns;

namespace Throttle.AspNetCore.Endpoints;

/// <summary>Knows where a path has the own text of its route. Routing ignores the case of that text.</summary>
/// <param name="pattern">The route.</param>
/// <param name="fixedValueOf">Returns the only value of a parameter, such as the name of an action; null if it may have any.</param>
internal sealed class RouteLiterals(RoutePattern pattern, Func<string, string?> fixedValueOf)
{
    // The numbers of such characters at the start and at the end of each segment.
    private readonly (int Start, int End)[] _lengths =
    [
        .. from segment in pattern.PathSegments
           select (LengthOf(segment.Parts[0], fixedValueOf), LengthOf(segment.Parts[^1], fixedValueOf)),
    ];

    /// <summary>Returns a path of the route with that text in lower case.</summary>
    public PathString Fold(PathString path)
    {
        var text = path.Value ?? "";
        if (!text.AsSpan().ContainsAnyInRange('A', 'Z') && Ascii.IsValid(text))
        {
            return path;
        }

        var folded = text.ToCharArray();
        var place = 0;
        foreach (var range in text.AsSpan(1).Split('/'))
        {
            if (place == _lengths.Length)
            {
                break;
            }

            var segment = folded.AsSpan(1)[range];
            var (start, end) = _lengths[place++];
            Fold(segment[..Math.Min(start, segment.Length)]);
            Fold(segment[^Math.Min(end, segment.Length)..]);
        }

        return new(new string(folded));
    }

    private static void Fold(Span<char> text)
    {
        foreach (ref var character in text)
        {
            character = char.ToLowerInvariant(character);
        }
    }

    private static int LengthOf(RoutePatternPart part, Func<string, string?> fixedValueOf) => part switch
    {
        RoutePatternLiteralPart literal => literal.Content.Length,
        RoutePatternParameterPart parameter => fixedValueOf(parameter.Name)?.Length ?? 0,
        _ => 0,
    };
}
