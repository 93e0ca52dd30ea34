using System.Buffers.Binary;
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
    public const long SlotTicks = 15 * TimeSpan.TicksPerMinute;

    /// <summary>The format of a saved log.</summary>
    public static readonly StateKind StateKind = new(204, "use of a quota");

    private const int PermitBits = 47;
    private const long MostPermits = (1L << PermitBits) - 1;
    private const long MostAge = ushort.MaxValue;

    // No permit from before this instant still counts; 0 if that is not known.
    private long _first;

    // The newest first, and then zeros. Each has its age in slots above its permits.
    private Entries _entries;

    /// <summary>The second of the latest use, in ticks.</summary>
    public long Last { get; private set; }

    /// <summary>Whether the log has never noted anything, unlike one whose permits have all come back.</summary>
    public readonly bool IsEmpty => Last == 0;

    /// <summary>Returns the log of a quota that knows only its count and its latest instant.</summary>
    public static UseLog Of(long permits, long last, long first = 0)
    {
        var log = new UseLog { _first = first, Last = SecondOf(last) };
        log._entries[0] = Math.Clamp(permits, 0, MostPermits);
        return log;
    }

    /// <summary>Returns the empty log of a bucket that was full at an instant.</summary>
    public static UseLog StartingAt(long instant) => new() { _first = instant };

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
        if (IsEmpty)
        {
            return null;
        }

        // Each write of a quota comes here, so this allocates only the result.
        var saved = new byte[1 + ((3 + entries.Length) * sizeof(long))];
        saved[0] = StateKind.Number;
        Write(entries, Write([_first, Last, entries.Length], saved.AsSpan(1)));
        return saved;
    }

    /// <summary>Whether two logs have the same content.</summary>
    public readonly bool IsSame(in UseLog other) =>
        _first == other._first && Last == other.Last && ((ReadOnlySpan<long>)_entries).SequenceEqual(other._entries);

    /// <summary>Whether a grant came from a full bucket. That could have been forgotten, so its earlier log must not matter.</summary>
    public static bool StartsAnew(in LimiterDecision decision) =>
        decision.Remaining + decision.Grant.Permits == decision.Limit && decision is { Grant.Permits: > 0, DelayTicks: 0 };

    public void Add(in LimiterDecision decision, UseCalendar calendar)
    {
        if (StartsAnew(decision))
        {
            this = StartingAt(decision.Grant.ValidAt);
        }

        Add(decision.Grant.Permits, decision.Grant.ValidAt, calendar);
    }

    public void Add(long permits, long at, UseCalendar calendar)
    {
        if (permits <= 0)
        {
            return;
        }

        if (_entries[0] == 0)
        {
            this = Of(permits, at, Math.Min(_first, at));
        }
        else if (at / SlotTicks <= Last / SlotTicks)
        {
            _entries[0] = Math.Min(MostPermits, _entries[0] + Math.Min(permits, MostPermits));
            Last = Math.Max(Last, SecondOf(at));
        }
        else
        {
            AddEntry(new(SecondOf(at), Math.Min(permits, MostPermits)), calendar);
        }
    }

    /// <summary>Whether all permits of an instant have stopped counting.</summary>
    public readonly bool StartsAfter(long instant) => instant < _first;

    /// <summary>Notes that permits of any earlier request may count again.</summary>
    public void ForgetStart() => _first = 0;

    /// <summary>Takes returned permits from the entry that is nearest to their instant.</summary>
    public void Remove(in Grant grant, UseCalendar calendar)
    {
        if (_entries[0] == 0)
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

    private static long SecondOf(long instant) => instant - (instant % TimeSpan.TicksPerSecond);

    /// <returns>The rest of the buffer.</returns>
    private static Span<byte> Write(scoped ReadOnlySpan<long> numbers, Span<byte> buffer)
    {
        foreach (var number in numbers)
        {
            BinaryPrimitives.WriteInt64LittleEndian(buffer, number);
            buffer = buffer[sizeof(long)..];
        }

        return buffer;
    }

    /// <summary>Merges the two neighbours that move the fewest permits the shortest way. One of them is left empty.</summary>
    private static void Merge(Span<LogEntry> entries, UseCalendar calendar)
    {
        var best = 0;
        var leastError = long.MaxValue;

        // The newest entry is still growing, so it merges only if no other can.
        for (var i = 1; i < Capacity; i++)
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
