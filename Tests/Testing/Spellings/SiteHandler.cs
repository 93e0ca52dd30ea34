namespace Throttle.Testing.Spellings;

/// <summary>A handler of the site that each backend serves.</summary>
/// <param name="Name">The name under which it counts its runs.</param>
/// <param name="Method">The method of its plain request.</param>
/// <param name="Path">The path of its plain request.</param>
/// <param name="IsLimited">Whether a rule is meant for it.</param>
public sealed record SiteHandler(string Name, string Method, string Path, bool IsLimited = false)
{
    /// <summary>The limited handlers, and their neighbours. The two links are one route, but each has its own count and limit.</summary>
    public static IReadOnlyList<SiteHandler> All { get; } =
    [
        new("login", "POST", "/login", IsLimited: true),
        new("report", "GET", "/report", IsLimited: true),
        new("link-aB", "GET", "/s/aB", IsLimited: true),
        new("link-Ab", "GET", "/s/Ab", IsLimited: true),
        new("form", "GET", "/login"),
        new("logins", "POST", "/logins"),
        new("admin", "POST", "/admin/login"),
        new("help", "POST", "/login/help"),
    ];

    /// <summary>The plain request line, without the protocol.</summary>
    public string Line => $"{Method} {Path}";
}
