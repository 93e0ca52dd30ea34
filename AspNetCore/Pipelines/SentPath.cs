using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Throttle.Core.Text;

namespace Throttle.AspNetCore.Pipelines;

/// <summary>The path in the target of a request, which no middleware changes.</summary>
internal static class SentPath
{
    /// <summary>Returns it as the server has decoded it; null if the server does not tell the target.</summary>
    public static string? Of(HttpRequest request) => TargetOf(request) is { Length: > 0 } target ? Read(target) : null;

    /// <summary>Returns it without the request's base, if middleware has rewritten the path; otherwise null.</summary>
    public static PathString? FindRewritten(HttpRequest request)
    {
        var target = TargetOf(request);
        var path = request.Path.Value ?? "";
        if (target is not ['/', ..] && !PathText.IsUrl(target ?? ""))
        {
            return null;
        }

        var isPlain = target!.StartsWith(path, StringComparison.Ordinal) && (target.Length == path.Length || target[path.Length] == '?');
        if (isPlain)
        {
            return null;
        }

        var sent = Read(target);
        var whole = request.PathBase.Add(request.Path).Value ?? "";
        if (sent.Length >= path.Length && whole.EndsWith(sent, StringComparison.OrdinalIgnoreCase))
        {
            return null;
        }

        var hasBase = new PathString(sent).StartsWithSegments(request.PathBase, StringComparison.OrdinalIgnoreCase, out var rest);
        return hasBase ? rest : new PathString(sent);
    }

    private static string? TargetOf(HttpRequest request) => request.HttpContext.Features.Get<IHttpRequestFeature>()?.RawTarget;

    private static string Read(string target) => PathText.WithoutDots(PathText.Decode(PathText.WithoutHost(PathText.WithoutQuery(target))));
}
