using System.Reflection;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.ApplicationParts;
using Microsoft.AspNetCore.Mvc.Controllers;
using Throttle.Testing.Spellings;

namespace Throttle.Tests.AspNetCore.Spellings;

/// <summary>The site as controllers. They are nested, so that the applications of other tests do not discover them.</summary>
internal sealed class SiteControllers(params Type[] types) : IApplicationFeatureProvider<ControllerFeature>
{
    public static SiteControllers WithAttributeRoutes { get; } = new(typeof(RoutedController));

    public static SiteControllers WithDefaultRoute { get; } =
        new(typeof(AccountController), typeof(AdminController), typeof(LoginController));

    /// <summary>The handlers under the default route, whose paths name a controller and an action.</summary>
    public static IReadOnlyList<SiteHandler> DefaultRouteHandlers { get; } = [.. SiteHandler.All.Select(UnderDefaultRoute)];

    public void PopulateFeature(IEnumerable<ApplicationPart> parts, ControllerFeature feature)
    {
        foreach (var type in types)
        {
            feature.Controllers.Add(type.GetTypeInfo());
        }
    }

    private static SiteHandler UnderDefaultRoute(SiteHandler handler) =>
        handler.Name is "admin" or "help" ? handler : handler with { Path = $"/account{handler.Path}" };

    internal sealed class RoutedController : ControllerBase
    {
        [HttpPost("login")]
        public void Login() => HandlerRuns.Count(HttpContext, "login");

        [HttpGet("login")]
        public void Form() => HandlerRuns.Count(HttpContext, "form");

        [AcceptVerbs("GET", "HEAD", Route = "report")]
        public void Report() => HandlerRuns.Count(HttpContext, "report");

        [HttpGet("s/{code}")]
        public void Link(string code) => HandlerRuns.CountLink(HttpContext, code);

        [HttpPost("logins")]
        public void Logins() => HandlerRuns.Count(HttpContext, "logins");

        [HttpPost("admin/login")]
        public void Admin() => HandlerRuns.Count(HttpContext, "admin");

        [HttpPost("login/help")]
        public void Help() => HandlerRuns.Count(HttpContext, "help");
    }

    internal sealed class AccountController : ControllerBase
    {
        [HttpPost]
        public void Login() => HandlerRuns.Count(HttpContext, "login");

        [HttpGet]
        [ActionName("Login")]
        public void Form() => HandlerRuns.Count(HttpContext, "form");

        [AcceptVerbs("GET", "HEAD")]
        public void Report() => HandlerRuns.Count(HttpContext, "report");

        [HttpGet]
        [ActionName("S")]
        public void Link(string? id) => HandlerRuns.CountLink(HttpContext, id);

        [HttpPost]
        public void Logins() => HandlerRuns.Count(HttpContext, "logins");
    }

    internal sealed class AdminController : ControllerBase
    {
        [HttpPost]
        public void Login() => HandlerRuns.Count(HttpContext, "admin");
    }

    internal sealed class LoginController : ControllerBase
    {
        [HttpPost]
        public void Help() => HandlerRuns.Count(HttpContext, "help");
    }
}
