namespace Throttle.Grains.Storage;

/// <summary>A record exists, but its checksum is wrong or it cannot be deserialized. The message contains no key.</summary>
internal sealed class DamagedRecordException(RecordName name, string tag)
    : Exception($"A stored record '{name.State}' of {name.Type} is damaged.")
{
    public RecordName Name { get; } = name;

    /// <summary>The tag with which the record can be replaced or deleted.</summary>
    public string Tag { get; } = tag;
}
