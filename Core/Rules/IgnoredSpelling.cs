namespace Throttle.Core.Rules;

/// <summary>
/// Spelling differences that do not matter when rules are matched against a request. Values and patterns are then normalized before they
/// are compared. Without any flag, they are compared as written.
/// </summary>
[Flags]
public enum IgnoredSpelling
{
    /// <summary>No difference is ignored: case and every character matter.</summary>
    None = 0,

    /// <summary>
    /// The case of <c>host</c>, <c>method</c> and <c>proto</c>, and a dot at the end of <c>host</c>. Values become lower case, and methods
    /// upper case.
    /// </summary>
    Names = 1,

    /// <summary>The case of <c>path</c>. Values become lower case. Patterns for <c>route</c> then match in any case, too.</summary>
    PathCase = 2,

    /// <summary>
    /// A slash at the end of <c>path</c>. It is removed, except from <c>/</c> itself. <c>/api/**</c> then also matches <c>/api</c>.
    /// </summary>
    LastSlash = 4,
}
