namespace Throttle.Client.Buckets;

/// <summary>When a call that may have reached its bucket can be sent again.</summary>
internal enum CallRepeat
{
    /// <summary>Never: it gives permits back without a receipt, or spends a balance.</summary>
    Never,

    /// <summary>
    /// After the loss of the bucket's silo. A bucket in memory has lost what the first call took; a stored one may charge it again, but never
    /// grants it twice.
    /// </summary>
    AfterLoss,

    /// <summary>Also when its answer is late, because a second call changes nothing. The deadline has time for three attempts.</summary>
    Always,
}
