using System.Diagnostics.CodeAnalysis;

namespace Throttle.Server.Replay;

/// <summary>A way to write recorded traffic, one request a line.</summary>
public interface IReplayFormat
{
    /// <summary>Its name, as <c>--format</c> takes it.</summary>
    string Name { get; }

    /// <summary>Checks a whole line, and reads its instant or its fault.</summary>
    bool TryReadInstant(ReadOnlySpan<byte> line, out long at, [NotNullWhen(false)] out string? fault);

    /// <summary>The request of a line that <see cref="TryReadInstant"/> has accepted.</summary>
    ReplayEntry Read(ReadOnlySpan<byte> line);
}
