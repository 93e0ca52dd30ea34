namespace Throttle.Grains.Storage;

/// <summary>Some ids of a bucket in storage. A page is written once, and never changed.</summary>
[GenerateSerializer]
[Alias("throttle.IdPageRecord")]
internal sealed class IdPageRecord
{
    [Id(0)]
    public byte[]? Notes { get; set; }

    /// <summary>The instant of the write in ticks.</summary>
    [Id(1)]
    public long WrittenAt { get; set; }
}
