using System.ComponentModel;

namespace Throttle.Core.Regions;

/// <summary>
/// One count of the permits granted by one bucket. The lock of this object guards the numbers; the log's lock guards its position there.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class OwnCount(string rule, string key, long id)
{
    public string Rule { get; } = rule;

    public string Key { get; } = key;

    /// <summary>Identifies this count among all counts, including earlier ones.</summary>
    public long Id { get; } = id;

    public long Consumed { get; set; }

    public long Returned { get; set; }

    /// <summary>When the bucket will be fresh again if nobody takes more, in ticks; 0 when unknown.</summary>
    public long NewAt { get; set; }

    /// <summary>Whether the count has changed since the log last read it.</summary>
    public bool IsDirty { get; set; }

    /// <summary>Whether the count was dropped. Later permits are counted in a new one.</summary>
    public bool IsGone { get; set; }

    /// <summary>Whether the count started before this log.</summary>
    public bool IsOlder { get; init; }

    /// <summary>The version at which the count started; 0 until the log has read it, and for older counts.</summary>
    public long Start { get; set; }

    /// <summary>The version of the latest change that the log has read.</summary>
    public long Version { get; set; }
}
