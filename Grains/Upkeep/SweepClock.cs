using Throttle.Grains.Storage;

namespace Throttle.Grains.Upkeep;

/// <summary>Keeps the <see cref="ClockMark"/> of a store, and tells the sweep by which time it may delete.</summary>
/// <param name="records">The store.</param>
/// <param name="codec">Reads the records of a store that has no mark.</param>
/// <param name="startedAt">The start of this silo. Its own writes since then say nothing about its clock.</param>
/// <param name="reportDoubt">Receives the mark when this silo first finds its clock in doubt.</param>
internal sealed class SweepClock(IRecords records, RecordCodec codec, long startedAt, Action<ClockMark> reportDoubt)
{
    // The mark's tag, and the instant up to which it counts this silo's time. Later time counts only if no other silo has counted it.
    private (string? Tag, long At)? _known;
    private bool _hasReported;

    /// <summary>Whether this silo has joined hosts that keep no mark. Their store is in use now, however old its last write is.</summary>
    public bool HasJoinedUnmarked { get; init; }

    /// <summary>Whether this silo has read or written a mark. Without one, an advance reads the whole store.</summary>
    public bool HasMark { get; private set; }

    /// <summary>Advances the mark, and returns the latest instant that has provably passed.</summary>
    public async Task<long> AdvanceAsync(long now, CancellationToken cancellationToken)
    {
        var raw = await records.ReadAsync(RecordNames.Clock).ConfigureAwait(false);
        var stored = raw is not null && RecordChecksum.TryOpen(raw.Name, raw.Value, out var payload) ? ClockMark.Read(payload.Span) : null;
        if ((stored ?? await FindLastWriteAsync(now, cancellationToken).ConfigureAwait(false)) is not { } before)
        {
            // A bucket that is written from now on has not ended yet.
            return now;
        }

        HasMark = true;
        var since = stored is not null && _known is { } known && known.Tag == raw?.Tag ? known.At
            : before.GapTicks == 0 && before.Trusted <= startedAt ? startedAt
            : now;
        var mark = before.After(now - since, now);
        _known = (raw?.Tag, since);
        if (mark.GapTicks != 0 && !_hasReported)
        {
            reportDoubt(mark);
        }

        _hasReported = mark.GapTicks != 0;
        await StoreAsync(mark, raw?.Tag, now).ConfigureAwait(false);
        return Math.Min(now, mark.Trusted);
    }

    private async Task StoreAsync(ClockMark mark, string? expected, long now)
    {
        try
        {
            var tag = await records.WriteAsync(RecordNames.Clock, expected, RecordChecksum.Seal(RecordNames.Clock, mark.ToBytes())).ConfigureAwait(false);
            _known = tag is null ? null : (tag, now);
        }
        catch (IOException)
        {
            // A full store needs its sweep most of all.
        }
    }

    /// <summary>Returns the mark for a store of an earlier release, or an imported one; null if it has no buckets.</summary>
    private async Task<ClockMark?> FindLastWriteAsync(long now, CancellationToken cancellationToken)
    {
        if (HasJoinedUnmarked)
        {
            return new(now);
        }

        var (latest, hasAny) = ((long?)null, false);
        await foreach (var page in records.PagesAsync(null, cancellationToken).ConfigureAwait(false))
        {
            foreach (var writtenAt in page.Where(raw => raw.Name.IsOfBucket()).Select(raw => (codec.Read(raw) as BucketRecord)?.WrittenAt))
            {
                hasAny = true;
                if (writtenAt < startedAt || writtenAt > now + ClockMark.ToleranceTicks)
                {
                    latest = Math.Max(latest ?? 0, writtenAt.Value);
                }
            }
        }

        return hasAny ? new(latest ?? now) : null;
    }
}
