namespace Throttle.Core.Buckets.Ops;

/// <summary>When a bucket leaves a new request to its overflow; see <see cref="RequestEntry.IsPassedOn"/>. These numbers travel.</summary>
internal enum PassOn
{
    /// <summary>The bucket grants or refuses.</summary>
    Never = 0,

    /// <summary>If the bucket lacks the permits, and is not paused.</summary>
    IfLacking = 1,

    /// <summary>The caller has chosen a later payer.</summary>
    Always = 2,
}
