namespace Throttle.Grains.Storage;

/// <summary>A record as its store holds it.</summary>
/// <param name="Name">The name.</param>
/// <param name="Tag">The version, which changes with each write.</param>
/// <param name="Value">The stored bytes, not yet checked; see <see cref="RecordChecksum"/>.</param>
internal sealed record RawRecord(RecordName Name, string Tag, byte[] Value);
