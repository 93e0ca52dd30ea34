namespace Throttle.Server.Replay;

/// <summary>A sign that a readable line was misread.</summary>
/// <param name="Field">The field whose value makes no sense; null if the client may be a proxy.</param>
/// <param name="Detail">The value of the field, or else the end of a sentence about the line.</param>
internal readonly record struct Doubt(string? Field, string Detail);
