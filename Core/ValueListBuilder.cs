using System.ComponentModel;

namespace Throttle.Core;

/// <summary>Lets collection expressions create a <see cref="ValueList{T}"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ValueListBuilder
{
    /// <summary>Creates a list of these items.</summary>
    public static ValueList<T> Create<T>(ReadOnlySpan<T> items) => items.IsEmpty ? ValueList<T>.Empty : new(items);
}
