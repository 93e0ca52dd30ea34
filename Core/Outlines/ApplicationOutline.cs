using Throttle.Core.Rules;

namespace Throttle.Core.Outlines;

/// <summary>The endpoints of a web application as plain data, which any process that has the rules can compare with them.</summary>
/// <param name="Handlers">
/// The paths of each handler that asks the matching rules, if it has several or takes a value of them from a form. Also handlers whose
/// one path looks like a value of these.
/// </param>
/// <param name="Pages">The Razor pages that name rules.</param>
/// <param name="PathBases">The prefixes that a request may have before each path.</param>
/// <param name="Ignored">The differences of spelling that the application ignores.</param>
internal sealed record ApplicationOutline(
    IReadOnlyList<HandlerPath[]> Handlers, IReadOnlyList<PageOutline> Pages, IReadOnlyList<string> PathBases, IgnoredSpelling Ignored)
{
    /// <summary>The attributes that its settings provide, beside those of every application. A single request may lack them.</summary>
    public IReadOnlyList<string> Attributes { get; init; } = [];

    /// <summary>Whether its code may add further attributes.</summary>
    public bool HasAttributeCode { get; init; }
}
