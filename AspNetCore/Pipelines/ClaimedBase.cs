using Microsoft.AspNetCore.Http;

namespace Throttle.AspNetCore.Pipelines;

/// <summary>The start of a path base that is not in the request's target, because <c>X-Forwarded-Prefix</c> has set it.</summary>
/// <remarks><c>UseForwardedHeaders</c> removes that header, so only the target shows it. Many proxies pass on the client's own.</remarks>
internal static class ClaimedBase
{
    /// <summary>Returns its length; 0 if the request has none.</summary>
    public static int LengthOf(HttpRequest request)
    {
        var pathBase = (request.PathBase.Value ?? "").TrimEnd('/');
        if (pathBase.Length == 0 || SentPath.Of(request) is not { } sent)
        {
            return 0;
        }

        var whole = request.PathBase.Add(request.Path).Value!;
        if (whole.EndsWith(sent, StringComparison.Ordinal))
        {
            return Math.Min(whole.Length - sent.Length, pathBase.Length);
        }

        // Other middleware has rewritten the path.
        return new PathString(sent).StartsWithSegments(new(pathBase), StringComparison.OrdinalIgnoreCase) ? 0 : pathBase.Length;
    }
}
