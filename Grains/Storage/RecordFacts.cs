namespace Throttle.Grains.Storage;

/// <summary>An owner's knowledge of its record, with which the next owner can write without a read.</summary>
/// <param name="Etag">The version tag.</param>
/// <param name="Exists">Whether storage has the record.</param>
/// <param name="CoversGrants">Whether it covers all granted permits. It may not if storage is slow or fails.</param>
/// <param name="Pages">All pages of ids that storage may hold.</param>
/// <param name="Sequence">The <see cref="BucketRecord.Sequence"/> of the last write.</param>
/// <param name="WrittenAt">The instant of the last write, in ticks.</param>
internal sealed record RecordFacts(string? Etag, bool Exists, bool CoversGrants, long[]? Pages, long Sequence, long WrittenAt);
