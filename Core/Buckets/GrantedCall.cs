namespace Throttle.Core.Buckets;

/// <summary>A bucket's grant to one call with an id. The grants of all its buckets form a list.</summary>
/// <param name="BucketsId">The id of the rule's buckets.</param>
/// <param name="Key">The key of the bucket.</param>
/// <param name="Call">See <see cref="RequestNote.Call"/>.</param>
/// <param name="Hold">The number by which the bucket knows the hold.</param>
/// <param name="IsRepeated">Whether the bucket had granted the request before.</param>
/// <param name="Earlier">The grant before this one; null for none.</param>
internal sealed record GrantedCall(string BucketsId, string Key, long Call, Guid Hold, bool IsRepeated, GrantedCall? Earlier)
{
    /// <summary>The number of a hold under an unlimited rule. Its settlement need not look for a resting bucket.</summary>
    public static readonly Guid NothingHeld = Guid.AllBitsSet;

    /// <inheritdoc cref="RequestEntry.IsPassedOn"/>
    public bool IsPassedOn { get; init; }

    /// <summary>Whether the bucket is an enforced balance or quota.</summary>
    public bool IsLasting { get; init; }

    /// <summary>Whether the call repeats a request. A lease or a rate can still know an id whose payment has been refunded.</summary>
    public bool IsRepeat => HasPayer ? IsPayerRepeated : IsAnyRepeated;

    public bool IsAnyRepeated => (IsRepeated && !IsPassedOn) || Earlier is { IsAnyRepeated: true };

    private bool IsPayer => IsLasting && !IsPassedOn;

    private bool HasPayer => IsPayer || Earlier is { HasPayer: true };

    private bool IsPayerRepeated => (IsPayer && IsRepeated) || Earlier is { IsPayerRepeated: true };

    /// <summary>Finds the grant of a bucket in the list; null if there is none.</summary>
    public GrantedCall? Find(string bucketsId, string key) => BucketsId == bucketsId && Key == key ? this : Earlier?.Find(bucketsId, key);
}
