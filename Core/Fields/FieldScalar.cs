using System.ComponentModel;

namespace Throttle.Core.Fields;

/// <summary>A single value.</summary>
/// <param name="Text">Its text, without quotes.</param>
/// <param name="IsPlain">Whether it was written without quotes.</param>
/// <param name="Line">The line on which it starts.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FieldScalar(string Text, bool IsPlain, int Line) : FieldNode(Line)
{
    /// <summary>Whether the value is empty, or one of YAML's words for null.</summary>
    public bool IsNull => IsPlain && (Text is "" or "~" or "null" or "Null" or "NULL");

    /// <inheritdoc/>
    public override string Kind => IsNull ? "nothing" : "a single value";
}
