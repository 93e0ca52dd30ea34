using System.Diagnostics;

namespace Throttle.Server.Http;

/// <summary>Keeps the key in a request's URL out of logs and traces. It may be a secret, even under a misspelled rule.</summary>
internal static class KeyInUrl
{
    private const string Placeholder = "{key}";
    private const string PathTag = "url.path";
    private const string QueryTag = "url.query";

    private static readonly string[] Roots = ["/v1/buckets/", "/v1/overrides/", "/v1/queues/", "/v1/failed/"];

    /// <summary>Replaces everything after the rule in a path that names a key. Any other path stays as it is.</summary>
    public static string HideInPath(string path)
    {
        foreach (var root in Roots)
        {
            // An application puts its own segments before the root.
            var start = path.IndexOf(root, StringComparison.OrdinalIgnoreCase);
            var slash = start < 0 ? -1 : path.IndexOf('/', start + root.Length);
            if (slash >= 0)
            {
                return path[(slash + 1)..] is "" or "credit" or "debit" ? path : path[..(slash + 1)] + Placeholder;
            }
        }

        return path;
    }

    /// <summary>Removes the key from the span of a request.</summary>
    public static void HideIn(Activity? span)
    {
        if (span?.GetTagItem(PathTag) is string path)
        {
            span.SetTag(PathTag, HideInPath(path));
        }

        // OpenTelemetry redacts the values of a query, unless its user has turned that off.
        if (span?.GetTagItem(QueryTag) is string query && query.Contains("key=", StringComparison.OrdinalIgnoreCase))
        {
            span.SetTag(QueryTag, null);
        }
    }
}
