using System.ComponentModel;

namespace Throttle.Core.Fields;

/// <summary>Names with values, in the order of the text. A repeated name is listed each time.</summary>
/// <param name="Entries">The names and values.</param>
/// <param name="Line">The line on which the mapping starts.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FieldMap(IReadOnlyList<(FieldScalar Name, FieldNode Value)> Entries, int Line) : FieldNode(Line)
{
    /// <inheritdoc/>
    public override string Kind => "a mapping";
}
