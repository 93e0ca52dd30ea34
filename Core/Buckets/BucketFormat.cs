using System.Text;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <summary>
/// The saved form of a bucket. Most buckets are only the state of their limiter. Ids and resting limits stand before it, and a pause before
/// those, each after a first byte that no limiter uses.
/// </summary>
internal static class BucketFormat
{
    /// <summary>The format of <see cref="Bookings{TState}"/>. Records keep it apart, because 0.4.0 does not know it.</summary>
    public static readonly StateKind Booked = new(207, "bookings");

    private static readonly StateKind First = new(200, "bucket with ids");
    private static readonly StateKind Second = new(201, "bucket with ids and resting limits");
    private static readonly StateKind Page = new(202, "page of ids");
    private static readonly StateKind Paused = new(203, "paused bucket");

    /// <summary>Saves a bucket.</summary>
    /// <param name="state">The saved state of the limiter.</param>
    /// <param name="ids">The ids, or null.</param>
    /// <param name="resting">The resting limits, or null.</param>
    /// <param name="ahead">The permits that resting quotas count in addition.</param>
    /// <param name="isPaged">Whether to leave out the ids that are stored in pages.</param>
    public static byte[] Write(byte[] state, RememberedIds? ids, RestingLimits? resting, long ahead = 0, bool isPaged = false)
    {
        if (ids is null && resting is null)
        {
            return state;
        }

        var writer = new StateWriter(Second).Add(ids?.ExpiredUntil ?? 0);
        EntryFormat.Write(writer, (isPaged ? ids?.Unpaged?.Values : null) ?? ids?.All ?? []);
        writer.Add((long)(resting?.All.Count ?? 0));
        foreach (var limit in resting?.All ?? [])
        {
            WriteSpec(writer, limit.Bucket.Spec);
            writer.Add(limit.Bucket.Save()).Add(limit.Since).Add(limit.Until).Add(limit.OwedWith(ahead));
        }

        return [.. writer.ToArray(), .. state];
    }

    /// <summary>Adds a pause, if there is one, to a saved bucket.</summary>
    public static byte[] WithPause(byte[] saved, Pause? pause) =>
        pause is null ? saved : [.. new StateWriter(Paused).Add(pause.Until).Add(pause.NextAt).Add(pause.IntervalTicks).ToArray(), .. saved];

    /// <summary>Puts a saved <see cref="UseLog"/> and saved bookings, where there are any, before a saved bucket.</summary>
    public static byte[] Pack(byte[] saved, byte[]? log, byte[]? bookings) =>
        log is null && bookings is null ? saved : [.. log ?? [], .. bookings ?? [], .. saved];

    /// <summary>Returns the parts that <see cref="Pack"/> has joined.</summary>
    public static (byte[] Saved, byte[]? Log, byte[]? Bookings) Unpack(byte[] packed)
    {
        ReadOnlySpan<byte> rest = packed;
        var log = UseLogFormat.Read(ref rest) is null ? null : packed[..^rest.Length];
        var bookings = SplitBookings(ref rest);
        return (rest.Length == packed.Length ? packed : rest.ToArray(), log, bookings.IsEmpty ? null : bookings.ToArray());
    }

    /// <summary>Returns the saved bookings at the start of some bytes, and removes them there; empty if there are none.</summary>
    public static ReadOnlySpan<byte> SplitBookings(scoped ref ReadOnlySpan<byte> saved)
    {
        if (saved.IsEmpty || saved[0] != Booked.Number)
        {
            return [];
        }

        var reader = new StateReader(saved, Booked);
        reader.Bytes();
        var bookings = saved[..^reader.Rest.Length];
        saved = reader.Rest;
        return bookings;
    }

    public static byte[] WritePage(IReadOnlyCollection<LedgerEntry> entries) => EntryFormat.Write(new(Page), entries).ToArray();

    /// <exception cref="FormatException">The bytes were not written by <see cref="WritePage"/>.</exception>
    public static LedgerEntry[] ReadPage(ReadOnlySpan<byte> saved)
    {
        var reader = new StateReader(saved, Page);
        var entries = EntryFormat.Read(ref reader);
        reader.End();
        return entries;
    }

    /// <summary>Reads what stands before the state of the limiter, in any format.</summary>
    /// <param name="saved">The saved bucket; afterwards, the state of its limiter.</param>
    /// <param name="spec">The limit of the bucket.</param>
    /// <param name="paged">The ids from the bucket's pages, the oldest first; null if it has none.</param>
    /// <exception cref="FormatException">The bytes are not a saved bucket.</exception>
    public static Ledger? Split(ref ReadOnlySpan<byte> saved, LimiterSpec spec, IEnumerable<LedgerEntry>? paged)
    {
        var pause = SplitPause(ref saved);
        if (!HasMore(saved))
        {
            return Ledger.Of(null, null, pause);
        }

        if (saved[0] == First.Number)
        {
            return Ledger.Of(SplitFirst(ref saved, spec), null, pause);
        }

        var reader = new StateReader(saved, Second);
        var ids = new RememberedIds(reader.Instant());
        Replay(ids, paged ?? []);
        ids.Unpaged = paged is null ? null : [];
        Replay(ids, EntryFormat.Read(ref reader));
        var resting = new RestingLimits();
        for (var left = reader.Count(sizeof(long)); left > 0; left--)
        {
            resting.Add(new(ReadResting(ref reader), reader.Instant(), reader.Long(0, Ticks.Never)) { Owed = reader.Long(0, Limits.MaxPermits) });
        }

        saved = reader.Rest;
        return Ledger.Of(ids, resting, pause);
    }

    private static Pause? SplitPause(ref ReadOnlySpan<byte> saved)
    {
        if (saved.IsEmpty || saved[0] != Paused.Number)
        {
            return null;
        }

        var reader = new StateReader(saved, Paused);
        var until = reader.Long(0, Ticks.Never);
        var pause = new Pause(until, reader.Long(until, Ticks.Never), reader.Long(0, TimeSpan.TicksPerMinute));
        saved = reader.Rest;
        return pause;
    }

    private static bool HasMore(ReadOnlySpan<byte> saved) => !saved.IsEmpty && (saved[0] == First.Number || saved[0] == Second.Number);

    private static RememberedIds SplitFirst(ref ReadOnlySpan<byte> saved, LimiterSpec spec)
    {
        var reader = new StateReader(saved, First);
        var ids = new RememberedIds();
        Replay(ids, EntryFormat.ReadFirst(ref reader, isOfBalance: spec is CreditsSpec));
        saved = reader.Rest;
        return ids;
    }

    private static void Replay(RememberedIds ids, IEnumerable<LedgerEntry> entries)
    {
        foreach (var entry in entries)
        {
            if (entry is RequestEntry { State: RequestState.Open } request && request.EndsAt <= ids.ExpiredUntil)
            {
                request.State = RequestState.Expired;
            }

            ids.Set(entry);
        }
    }

    private static void WriteSpec(StateWriter writer, LimiterSpec spec)
    {
        var (numbers, texts) = RuleFields.Pack(spec);
        writer.Add(Encoding.UTF8.GetBytes(spec.Algorithm)).Add((long)numbers.Length);
        Array.ForEach(numbers, number => writer.Add(number));
        writer.Add((long)texts.Length);
        foreach (var text in texts)
        {
            _ = text is null ? writer.Add(0L) : writer.Add(1L).Add(Encoding.UTF8.GetBytes(text));
        }
    }

    private static Bucket ReadResting(ref StateReader reader)
    {
        var algorithm = Encoding.UTF8.GetString(reader.Bytes());
        var numbers = new long[reader.Count(sizeof(long))];
        for (var i = 0; i < numbers.Length; i++)
        {
            numbers[i] = reader.Long(long.MinValue, long.MaxValue);
        }

        var texts = new string?[reader.Count(sizeof(long))];
        for (var i = 0; i < texts.Length; i++)
        {
            texts[i] = reader.Long(0, 1) == 0 ? null : Encoding.UTF8.GetString(reader.Bytes());
        }

        var state = reader.Bytes();
        return HasMore(state) || (!state.IsEmpty && state[0] == Paused.Number)
            ? throw new FormatException("A resting limit of the saved state holds more than the state of a limiter.")
            : Bucket.Restore(RuleFields.UnpackLimit(algorithm, numbers, texts), state);
    }
}
