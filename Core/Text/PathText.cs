using System.Text;

namespace Throttle.Core.Text;

/// <summary>The steps that lead to the normal form of a path. Fronts apply them to requests, and warnings apply them to rules.</summary>
internal static class PathText
{
    private const string Slash = "%2F";

    /// <summary>Returns the path of any target, as an ASP.NET Core application reads it.</summary>
    public static string Normalize(string target) => WithSingleSlashes(WithoutDots(Decode(WithoutHost(WithoutQuery(target)))));

    /// <summary>Decodes the escapes that are UTF-8, except those of a slash and of a null.</summary>
    public static string Decode(string written) => Uri.UnescapeDataString(written
        .Replace(Slash, "%252F", StringComparison.OrdinalIgnoreCase)
        .Replace("%00", "%2500", StringComparison.Ordinal));

    /// <summary>Whether a target has a scheme and a host.</summary>
    public static bool IsUrl(string target) =>
        target.StartsWith("http://", StringComparison.OrdinalIgnoreCase)
        || target.StartsWith("https://", StringComparison.OrdinalIgnoreCase);

    public static string WithSingleSlashes(string path)
    {
        if (!path.Contains("//", StringComparison.Ordinal))
        {
            return path;
        }

        var single = new StringBuilder(path.Length);
        foreach (var c in path)
        {
            if (c != '/' || single.Length == 0 || single[^1] != '/')
            {
                single.Append(c);
            }
        }

        return single.ToString();
    }

    /// <summary>A path without the segments <c>.</c> and <c>..</c>, as RFC 3986 removes them.</summary>
    public static string WithoutDots(string path)
    {
        if (!path.Contains("/.", StringComparison.Ordinal))
        {
            return path;
        }

        var segments = path.Split('/');
        var kept = new List<string>(segments.Length);
        foreach (var segment in segments.AsSpan(1))
        {
            if (segment is ".." && kept.Count > 0)
            {
                kept.RemoveAt(kept.Count - 1);
            }
            else if (segment is not ("." or ".."))
            {
                kept.Add(segment);
            }
        }

        // A dot segment at the end names a folder.
        var slash = segments[^1] is "." or ".." && kept.Count > 0 ? "/" : "";
        return $"/{string.Join('/', kept)}{slash}";
    }

    /// <summary>Cuts each segment at its first semicolon, as servlet containers do.</summary>
    public static string WithoutParameters(string path)
    {
        var bare = new StringBuilder(path.Length);
        var isParameter = false;
        foreach (var c in path)
        {
            isParameter = c == ';' || (isParameter && c != '/');
            if (!isParameter)
            {
                bare.Append(c);
            }
        }

        return bare.ToString();
    }

    public static string WithoutQuery(string target)
    {
        var end = target.AsSpan().IndexOfAny('?', '#');
        return end < 0 ? target : target[..end];
    }

    /// <summary>The path as it is written, without the host before it.</summary>
    public static string WithoutHost(string written)
    {
        if (!IsUrl(written))
        {
            return written.StartsWith('/') ? written : $"/{written}";
        }

        var start = written.IndexOf('/', written.IndexOf("//", StringComparison.Ordinal) + 2);
        return start < 0 ? "/" : written[start..];
    }
}
