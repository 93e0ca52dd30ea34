namespace Throttle.Tests.AspNetCore.Spellings;

/// <summary>The ways to write a site in ASP.NET Core.</summary>
public enum SiteKind
{
    MinimalApis,
    AttributeRoutes,
    DefaultRoute,
    RazorPages,
}
