namespace Throttle.Grains.Storage;

/// <summary>One page of a scan.</summary>
/// <param name="Records">The records.</param>
/// <param name="Next">The cursor of the next page, which is safe in a URL and valid in every process; null after the last page.</param>
internal sealed record RecordPage(IReadOnlyList<RawRecord> Records, string? Next)
{
    /// <summary>The size of the values at which a page takes no more records.</summary>
    public const int FullBytes = 4 << 20;

    /// <summary>The empty keys that Orleans' Redis provider has left of cleared records. They can be deleted by their tags.</summary>
    public IReadOnlyList<RawRecord> Leftovers { get; init; } = [];
}
