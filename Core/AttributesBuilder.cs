using System.ComponentModel;

namespace Throttle.Core;

/// <summary>Lets collection expressions create <see cref="Attributes"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class AttributesBuilder
{
    /// <summary>Creates attributes from names and values.</summary>
    public static Attributes Create(ReadOnlySpan<(string Name, string Value)> items) => new(items);
}
