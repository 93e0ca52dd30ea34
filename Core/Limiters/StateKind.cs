using System.ComponentModel;

namespace Throttle.Core.Limiters;

/// <summary>The format of a saved state. Its number is the first byte of the state, by which a limiter recognizes its own states.</summary>
/// <param name="number">The number. It is unique, and must never be reused for another format.</param>
/// <param name="name">The name of the format, for messages.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class StateKind(byte number, string name)
{
    /// <summary>The number.</summary>
    public byte Number { get; } = number;

    /// <summary>The name.</summary>
    public string Name { get; } = name;

    /// <inheritdoc/>
    public override string ToString() => $"{Name} ({Number})";
}
