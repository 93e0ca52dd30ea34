namespace Throttle.Grains.Rules;

/// <summary>The newest version of the rules that any stored bucket has followed. It exists only if the stored rules were older than that.</summary>
/// <remarks>
/// The rules are older if they were lost, or if a backup read them first. Their next versions must skip the numbers that the buckets know, or a purge
/// would end nothing. Dating the buckets back instead would let an old purge hit them again, if a client brings the lost rules back.
/// </remarks>
[GenerateSerializer]
[Alias("throttle.VersionFloorRecord")]
internal sealed class VersionFloorRecord
{
    /// <summary>The state name of the record, which belongs to the rule grain.</summary>
    public const string StateName = "floor";

    [Id(0)]
    public long Version { get; set; }
}
