namespace Throttle.Core.Outlines;

/// <summary>A Razor page that names rules.</summary>
/// <param name="Name">Tells the pages of an application apart.</param>
/// <param name="Rules">The ids of these rules.</param>
/// <param name="Methods">The HTTP methods of its handlers, in any case.</param>
internal sealed record PageOutline(string Name, IReadOnlyList<string> Rules, IReadOnlyList<string> Methods);
