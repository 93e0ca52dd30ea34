using System.Reflection;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.StaticFiles;
using Microsoft.Net.Http.Headers;
using Throttle.Server.Access;
using Throttle.Server.Http;

namespace Throttle.Server.Console;

/// <summary>Serves the files of the page, which are resources of this assembly. They contain nothing secret, so they need no token.</summary>
internal static class ConsoleFiles
{
    private const string Folder = "Throttle.Server.Console/";
    private const string Start = "index.html";

    /// <summary>The page loads nothing from other servers, runs no script but its own files, and cannot be shown inside another page.</summary>
    private const string Policy =
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    private static readonly Assembly Resources = typeof(ConsoleFiles).Assembly;

    /// <summary>The build identifies the files, so that a browser loads them again after an update.</summary>
    private static readonly EntityTagHeaderValue Tag = new($"\"{Resources.ManifestModule.ModuleVersionId:N}\"");

    /// <summary>Adds a route for each file.</summary>
    public static void Map(IEndpointRouteBuilder console)
    {
        var types = new FileExtensionContentTypeProvider();
        foreach (var resource in Resources.GetManifestResourceNames().Where(name => name.StartsWith(Folder, StringComparison.Ordinal)))
        {
            var name = resource[Folder.Length..];
            var type = types.TryGetContentType(name, out var known) ? $"{known}; charset=utf-8" : "text/plain; charset=utf-8";
            console.MapMethods(name is Start ? "" : name, ApiRoutes.Reading, context => EndsWithSlash(context) ? RedirectAsync(context) : SendAsync(context, resource, type));
        }
    }

    private static bool EndsWithSlash(HttpContext context) => context.Request.Path.Value is [.., '/'];

    /// <summary>Removes the slash, because the page names its files relative to the folder above. A proxy may add a prefix to that.</summary>
    private static Task RedirectAsync(HttpContext context)
    {
        context.Response.Redirect("../console");
        return Task.CompletedTask;
    }

    private static Task SendAsync(HttpContext context, string resource, string type)
    {
        var headers = context.Response.Headers;
        headers.ContentSecurityPolicy = Policy;
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "no-referrer";
        headers["Cross-Origin-Opener-Policy"] = "same-origin";
        headers["Cross-Origin-Resource-Policy"] = "same-origin";
        headers.CacheControl = "no-cache";
        var content = Resources.GetManifestResourceStream(resource)!;
        if (resource is Folder + Start && context.Features.Get<ApplicationUser>() is not null)
        {
            content = MarkAsInApplication(content);
        }

        return TypedResults.Stream(content, type, entityTag: Tag).ExecuteAsync(context);
    }

    /// <summary>The page must know that it needs no token even if none of its requests succeeds.</summary>
    private static MemoryStream MarkAsInApplication(Stream page)
    {
        using var reader = new StreamReader(page);
        var marked = reader.ReadToEnd().Replace("<body>", "<body data-in-application>", StringComparison.Ordinal);
        return new(Encoding.UTF8.GetBytes(marked));
    }
}
