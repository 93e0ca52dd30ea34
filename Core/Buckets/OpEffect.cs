using System.ComponentModel;

namespace Throttle.Core.Buckets;

/// <summary>What storage must hold before an operation's result is returned, for buckets that must survive their owner.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum OpEffect
{
    /// <summary>Nothing changed.</summary>
    None,

    /// <summary>The change may be written later. If it is lost, the restored bucket is only stricter.</summary>
    SaveLater,

    /// <summary>
    /// The change must be written first, exactly or with more permits spent, so that a restored bucket does not grant them again.
    /// </summary>
    SaveFirst,

    /// <summary>The exact state must be written first, because nobody would repeat the operation after a loss.</summary>
    SaveExactlyFirst,
}
