using System.ComponentModel;

namespace Throttle.Core.Fields;

/// <summary>A part of a text from which fields are read: a single value, a list or a mapping.</summary>
/// <param name="Line">The line on which it starts, from 1; 0 when the text has no lines.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record FieldNode(int Line)
{
    /// <summary>The kind of node, for messages: <c>a list</c>.</summary>
    public abstract string Kind { get; }
}
