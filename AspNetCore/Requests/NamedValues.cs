using System.Text.RegularExpressions;
using Throttle.Core.Outlines;

namespace Throttle.AspNetCore.Requests;

/// <summary>Finds the handlers for which a rule's pattern names a value, as <c>/orders/7</c> does for <c>/orders/{id}</c>.</summary>
internal sealed partial class NamedValues(ApplicationOutline outline)
{
    private const StringComparison AnyCase = StringComparison.OrdinalIgnoreCase;

    private readonly List<(HandlerPath[] Handler, HandlerPath Path, string[] Segments)> _paths =
    [
        .. from handler in outline.Handlers
           where CanBeMissed(handler)
           from path in handler
           where CanBeNamed(path.Pattern)
           from pathBase in outline.PathBases.Prepend("")
           select (handler, path, (pathBase + path.Pattern).Split('/')),
    ];

    /// <summary>Whether a client has another way to a value of a handler: a second path, or a form.</summary>
    public static bool CanBeMissed(HandlerPath[] handler) => handler is [_, _, ..] or [{ FormValues.Count: > 0 }];

    /// <summary>Whether a rule can name a value of a handler's pattern. One without any text of its own would take every rule.</summary>
    public static bool CanBeNamed(string pattern) =>
        HasParameter(pattern) && Array.Exists(pattern.Split('/'), segment => segment is [not '{', ..]);

    /// <summary>Whether an example is a path of a handler's pattern.</summary>
    public static bool Takes(string pattern, string example) => Read(pattern.Split('/'), example.Split('/'), isWhole: true) is not null;

    /// <summary>Returns these handlers, with the values in the examples of all their paths. They keep only these form values.</summary>
    /// <param name="pattern">The pattern of a rule.</param>
    /// <param name="serves">Whether a path is for the rule's methods.</param>
    public IEnumerable<HandlerPath[]> HandlersNamedBy(string pattern, Func<HandlerPath, bool> serves)
    {
        var segments = pattern.Split('/');
        foreach (var (handler, path, ofPath) in _paths)
        {
            var values = FitsStart(path, ofPath, segments) ? Read(ofPath, segments, isWhole: false) : null;
            if (values is { Count: > 0 } && !HasRival(handler, WithValues(path, values), serves))
            {
                yield return Array.ConvertAll(handler, other => WithValues(other, values));
            }
        }
    }

    private static bool HasParameter(string pattern) => pattern.Contains('{', StringComparison.Ordinal);

    /// <summary>
    /// The constraints of a route are not known here, so a first parameter would seem to take every text. It takes only a wildcard or a
    /// culture, from a rule that goes on with the route's own text.
    /// </summary>
    private static bool FitsStart(HandlerPath path, string[] ofPath, string[] segments)
    {
        if (!path.Pattern.StartsWith("/{", StringComparison.Ordinal))
        {
            return true;
        }

        var first = ofPath.Length - path.Pattern.AsSpan().Count('/');
        var later = ofPath.Zip(segments).Skip(first + 1);
        var hasOwnText = later.Any(pair => !HasParameter(pair.First) && pair.First.Equals(pair.Second, AnyCase));
        return hasOwnText && WildcardOrCulture().IsMatch(segments[first]);
    }

    [GeneratedRegex(@"^(\*|\{\w+\}|[a-zA-Z]{2}(-[a-zA-Z]{2,4})*)$", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex WildcardOrCulture();

    /// <summary>Returns the values that the segments of a rule or of an example give a path; null if they do not fit it.</summary>
    private static List<(string Name, string Value)>? Read(string[] ofPath, string[] segments, bool isWhole)
    {
        List<(string Name, string Value)>? values = null;
        for (var i = 0; i < ofPath.Length && i < segments.Length; i++)
        {
            if (!isWhole && segments[i].Contains("**", StringComparison.Ordinal))
            {
                return values ?? [];
            }

            var isWildcard = !isWhole && segments[i].AsSpan().ContainsAny('*', '{');
            if (!isWildcard && !Fits(ofPath[i], segments[i], ref values))
            {
                return null;
            }
        }

        return ofPath.Length == segments.Length ? values ?? [] : null;
    }

    private static bool Fits(string ofPath, string segment, ref List<(string Name, string Value)>? values)
    {
        if (!HasParameter(ofPath))
        {
            return ofPath.Equals(segment, AnyCase);
        }

        if (ParameterOf(ofPath) is not var (start, name) || segment.Length <= start.Length || !segment.StartsWith(start, AnyCase))
        {
            return false;
        }

        (values ??= []).Add((name, segment[start.Length..]));
        return true;
    }

    /// <summary>Reads a segment of the form <c>{id}</c> or <c>v{version}</c>; null for any other.</summary>
    /// <remarks>With any text beside a parameter, a server's caller could learn a secret pattern letter by letter.</remarks>
    private static (string Start, string Name)? ParameterOf(string segment)
    {
        var start = segment is ['v' or 'V', ..] ? segment[..1] : "";
        if (segment[start.Length..] is not ['{', .. { Length: > 0 } name, '}'] || name.AsSpan().ContainsAny('{', '}'))
        {
            return null;
        }

        return (start, name);
    }

    private static HandlerPath WithValues(HandlerPath path, List<(string Name, string Value)> values)
    {
        var segments = path.Pattern.Split('/').Zip(path.Example.Split('/'), Fill);
        var named = path.FormValues.Intersect(values.Select(value => value.Name), StringComparer.OrdinalIgnoreCase);
        return path with { Example = string.Join('/', segments), FormValues = [.. named] };

        string Fill(string ofPattern, string ofExample)
        {
            if (!HasParameter(ofPattern))
            {
                return ofPattern == "**" ? ofExample : ofPattern;
            }

            if (ParameterOf(ofPattern) is not var (start, name))
            {
                return ofExample;
            }

            return start + (values.Find(named => named.Name.Equals(name, AnyCase)).Value ?? "~");
        }
    }

    /// <summary>Whether another handler may get the example: <c>/orders/export</c> is no value of <c>/orders/{id}</c> then.</summary>
    private bool HasRival(HandlerPath[] handler, HandlerPath path, Func<HandlerPath, bool> serves)
    {
        var rivals =
            from other in outline.Handlers
            where other != handler
            from rival in other
            where rival.Values < path.Values || (rival.Values == path.Values && other.Length == 1)
            select rival;
        return rivals.Any(rival => serves(rival) && Takes(rival.Pattern, path.Example));
    }
}
