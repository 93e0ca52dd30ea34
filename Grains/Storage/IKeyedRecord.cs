namespace Throttle.Grains.Storage;

/// <summary>A record whose grain key contains the key of a client; see <see cref="SafeKeyStorage"/>.</summary>
internal interface IKeyedRecord
{
    /// <summary>The key of the grain; null in records of version 0.1.0, and in stores that keep every key as it is.</summary>
    string? GrainKey { get; set; }
}
