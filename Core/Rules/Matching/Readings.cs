using Throttle.Core.Text;

namespace Throttle.Core.Rules.Matching;

/// <summary>Reads a request as an application does that ignores some of its <see cref="Attributes.Spellings"/>.</summary>
internal static class Readings
{
    /// <summary>Returns the reading that ignores these differences.</summary>
    public static Attributes AsReading(this in Attributes request, OtherSpellings ignored)
    {
        var ofPath = ignored.HasFlag(OtherSpellings.PathCase) ? IgnoredSpelling.PathCase : IgnoredSpelling.None;
        ofPath |= ignored.HasFlag(OtherSpellings.LastSlash) ? IgnoredSpelling.LastSlash : IgnoredSpelling.None;
        var reading = ofPath == IgnoredSpelling.None ? request : request.Ignoring(request.Ignores | ofPath);
        var guessesEnd = ofPath.HasFlag(IgnoredSpelling.LastSlash) && !request.Ignores.HasFlag(IgnoredSpelling.LastSlash);
        var addsSlash = guessesEnd && !HasLastSlash(request);
        return reading with
        {
            Ignores = addsSlash ? reading.Ignores | Spelling.StarNeedsSlash : reading.Ignores,
            MatchesAliases = ignored.HasFlag(OtherSpellings.Aliases),
            Spellings = request.Spellings & ~OtherSpellings.Parameters,
        };
    }

    /// <summary>Returns the request as a servlet container reads it; null if that is no other reading.</summary>
    public static Attributes? WithoutPathParameters(this in Attributes request)
    {
        if (!request.Spellings.HasFlag(OtherSpellings.Parameters) || !HasParameters(request))
        {
            return null;
        }

        var values = request.Select(WithoutParameters).ToArray();
        var aliases = Array.ConvertAll(request.Aliases.ToArray(), WithoutParameters);
        return request.WithValues(values).Ignoring(request.Ignores).WithSpellings(request.Spellings, aliases);
    }

    private static bool HasParameters((string Name, string Value) item) =>
        Spelling.IsPath(item.Name) && item.Value.Contains(';', StringComparison.Ordinal);

    private static bool HasParameters(in Attributes request)
    {
        for (var i = 0; i < request.Count; i++)
        {
            if (HasParameters(request[i]))
            {
                return true;
            }
        }

        return false;
    }

    private static (string Name, string Value) WithoutParameters((string Name, string Value) item)
    {
        if (!HasParameters(item))
        {
            return item;
        }

        var bare = PathText.WithSingleSlashes(PathText.WithoutParameters(item.Value));
        return (item.Name, PathText.WithoutDots(bare));
    }

    private static bool HasLastSlash(in Attributes request)
    {
        for (var i = 0; i < request.Count; i++)
        {
            if (request[i].Value.EndsWith('/') && Spelling.IsPath(request[i].Name))
            {
                return true;
            }
        }

        return false;
    }
}
