using System.Runtime.CompilerServices;
using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets;

/// <summary>
/// Tells when the permits of a quota were used, in 64 bytes. If the key gets another period, only the use in that period counts.
/// </summary>
/// <remarks>
/// An entry holds the permits of a quarter of an hour, at which every time zone starts its hours. If there are too many, two neighbours
/// merge at their weighted mean, but never across the start of a present period of the <see cref="UseCalendar"/>.
/// </remarks>
internal struct UseLog
{
    public const int Capacity = 6;

    /// <summary>The format of a saved log.</summary>
    public static readonly StateKind StateKind = new(204, "use of a quota");

    private const long SlotTicks = 15 * TimeSpan.TicksPerMinute;
    private const int PermitBits = 47;
    private const long MostPermits = (1L << PermitBits) - 1;
    private const long MostAge = ushort.MaxValue;

    private long _first;

    // The newest first, and then zeros. Each has its age in slots above its permits.
    private Entries _entries;

    /// <summary>The instant of the latest use, in ticks.</summary>
    public long Last { get; private set; }

    public readonly bool IsEmpty => _entries[0] == 0;

    /// <summary>Returns the log of a quota that knows only its count and its latest instant.</summary>
    public static UseLog Of(long permits, long last)
    {
        var log = new UseLog { Last = last };
        log._entries[0] = Math.Clamp(permits, 0, MostPermits);
        return log;
    }

    /// <summary>Reads the bytes of <see cref="Save"/>, and leaves those that follow.</summary>
    /// <exception cref="FormatException">The bytes are no log.</exception>
    public static UseLog Read(ref ReadOnlySpan<byte> saved)
    {
        var reader = new StateReader(saved, StateKind);
        var log = new UseLog { _first = reader.Instant(), Last = reader.Instant() };
        var count = reader.Long(0, Capacity);
        for (var i = 0; i < count; i++)
        {
            log._entries[i] = reader.Long(1, long.MaxValue);
        }

        saved = reader.Rest;
        return log;
    }

    /// <returns>Null if the log is empty.</returns>
    public readonly byte[]? Save()
    {
        ReadOnlySpan<long> all = _entries;
        var entries = all.TrimEnd(0L);
        if (entries.IsEmpty)
        {
            return null;
        }

        var writer = new StateWriter(StateKind).Add(_first).Add(Last).Add((long)entries.Length);
        foreach (var entry in entries)
        {
            writer.Add(entry);
        }

        return writer.ToArray();
    }

    /// <summary>Notes a grant. If it came from a full bucket, the log starts anew, because that bucket could have been forgotten.</summary>
    public void Add(in LimiterDecision decision, UseCalendar calendar)
    {
        var grant = decision.Grant;
        if (grant.Permits > 0 && decision.Remaining + grant.Permits == decision.Limit && decision.DelayTicks == 0)
        {
            this = default;
        }

        Add(grant.Permits, grant.ValidAt, calendar);
    }

    public void Add(long permits, long at, UseCalendar calendar)
    {
        if (permits <= 0)
        {
            return;
        }

        if (IsEmpty)
        {
            this = Of(permits, at);
            _first = at;
        }
        else if (at / SlotTicks <= Last / SlotTicks)
        {
            _entries[0] = Math.Min(MostPermits, _entries[0] + Math.Min(permits, MostPermits));
            Last = Math.Max(Last, at);
        }
        else
        {
            AddEntry(new(at, Math.Min(permits, MostPermits)), calendar);
        }
    }

    /// <summary>Takes returned permits from the entry that is nearest to their instant.</summary>
    public void Remove(in Grant grant, UseCalendar calendar)
    {
        if (IsEmpty || grant.ValidAt / SlotTicks < _first / SlotTicks)
        {
            return;
        }

        var entries = Unpack(stackalloc LogEntry[Capacity]);
        var nearest = 0;
        for (var i = 1; i < entries.Length; i++)
        {
            if (Distance(entries[i].At, grant.ValidAt, calendar) < Distance(entries[nearest].At, grant.ValidAt, calendar))
            {
                nearest = i;
            }
        }

        entries[nearest].Permits -= Math.Min(entries[nearest].Permits, grant.Permits);
        Pack(entries);
    }

    /// <summary>Writes the entries into a buffer, the newest first, and returns that part of it.</summary>
    public readonly Span<LogEntry> Unpack(Span<LogEntry> buffer)
    {
        var count = 0;
        for (; count < Capacity && _entries[count] != 0; count++)
        {
            var slot = (Last / SlotTicks) - (_entries[count] >> PermitBits);
            buffer[count] = new(Math.Clamp(((slot + 1) * SlotTicks) - 1, 0, Last), _entries[count] & MostPermits);
        }

        return buffer[..count];
    }

    /// <summary>Merges the two neighbours that move the fewest permits the shortest way. One of them is left empty.</summary>
    private static void Merge(Span<LogEntry> entries, UseCalendar calendar)
    {
        var best = 0;
        var leastError = long.MaxValue;
        for (var i = 0; i < Capacity; i++)
        {
            var slots = Math.Min(MostAge, (entries[i].At / SlotTicks) - (entries[i + 1].At / SlotTicks));
            var error = slots * Math.Min(entries[i].Permits, entries[i + 1].Permits);
            if (error < leastError && !calendar.Separates(entries[i].At, entries[i + 1].At, entries[0].At))
            {
                best = i;
                leastError = error;
            }
        }

        var newer = entries[best];
        var older = entries[best + 1];
        var permits = newer.Permits + older.Permits;
        var apart = Math.Min(MostAge, (newer.At / SlotTicks) - (older.At / SlotTicks));
        var shift = apart * older.Permits / permits * SlotTicks;
        entries[best] = new(newer.At - shift, Math.Min(MostPermits, permits));
        entries[best + 1] = default;
    }

    private readonly long Distance(long entry, long instant, UseCalendar calendar) =>
        calendar.Separates(entry, instant, Last) ? long.MaxValue : Math.Abs((entry / SlotTicks) - (instant / SlotTicks));

    private void AddEntry(LogEntry entry, UseCalendar calendar)
    {
        Span<LogEntry> entries = stackalloc LogEntry[Capacity + 1];
        entries[0] = entry;
        var count = 1 + Unpack(entries[1..]).Length;
        if (count > Capacity)
        {
            Merge(entries, calendar);
        }

        Pack(entries[..count]);
    }

    private void Pack(scoped ReadOnlySpan<LogEntry> entries)
    {
        _entries = default;
        var count = 0;
        foreach (var (at, permits) in entries)
        {
            if (permits > 0)
            {
                Last = count == 0 ? at : Last;
                var age = Math.Min(MostAge, (Last / SlotTicks) - (at / SlotTicks));
                _entries[count++] = (age << PermitBits) | permits;
            }
        }
    }

    [InlineArray(Capacity)]
    private struct Entries
    {
        private long _element;
    }
}
