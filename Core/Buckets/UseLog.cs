using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets;

/// <summary>Tells when the permits of a quota were used. If the key gets another period, only the use in that period counts.</summary>
/// <remarks>
/// An entry starts with a quarter of an hour, at which every time zone starts its hours, or with a change of the limit. If there are too
/// many, some join the entry before them, but never across a start that the <see cref="UseCalendar"/> keeps. So old use never moves into
/// a later period.
/// </remarks>
internal struct UseLog
{
    public const int Capacity = 56;
    public const long SlotTicks = 15 * TimeSpan.TicksPerMinute;

    private LogEntry _newest;

    // The number of the other entries, then their saved form. Copies of the log share the array, so it is only replaced.
    private byte[]? _earlier;

    /// <param name="first">See <see cref="First"/>.</param>
    /// <param name="last">See <see cref="Last"/>.</param>
    /// <param name="entries">At least one entry, the newest first.</param>
    public UseLog(long first, long last, scoped ReadOnlySpan<LogEntry> entries)
    {
        First = first;
        Last = last;
        Pack(entries);
    }

    /// <summary>No permit from before this instant still counts; 0 if that is not known.</summary>
    public long First { get; set; }

    /// <summary>The instant of the latest change to a limit that counts in another way; 0 if there was none.</summary>
    public long ConvertedAt { get; set; }

    /// <summary>The instant at which the key left a sliding window, which counts older requests in part; 0 if it has not.</summary>
    public long FadedAt { get; set; }

    /// <summary>The second of the latest use, in ticks.</summary>
    public long Last { get; private set; }

    /// <summary>Whether the log has never noted anything, unlike one whose permits have all come back.</summary>
    public readonly bool IsEmpty => Last == 0;

    private readonly int Count => _earlier is null ? 1 : _earlier[0] + 1;

    private readonly ReadOnlySpan<byte> Earlier => _earlier is null ? [] : _earlier.AsSpan(1);

    /// <summary>Returns the log of a quota that knows only its count and its latest instant.</summary>
    public static UseLog Of(long permits, long last, long first = 0) =>
        new() { First = first, Last = SecondOf(last), _newest = new(SlotOf(last), Math.Clamp(permits, 0, Limits.MaxPermits)) };

    /// <summary>Returns the start of the quarter of an hour that contains an instant.</summary>
    public static long SlotOf(long instant) => instant - (instant % SlotTicks);

    public static long SecondOf(long instant) => instant - (instant % TimeSpan.TicksPerSecond);

    public static long Sum(long logged, long more) => Math.Min(Limits.MaxPermits, logged + Math.Min(Limits.MaxPermits, more));

    /// <summary>Whether a grant came from a full bucket. That could have been forgotten, so its earlier log must not matter.</summary>
    public static bool StartsAnew(in LimiterDecision decision) =>
        decision.Remaining + decision.Grant.Permits == decision.Limit && decision is { Grant.Permits: > 0, DelayTicks: 0 };

    /// <returns>Null if the log is empty.</returns>
    public readonly byte[]? Save() => IsEmpty ? null : UseLogFormat.Write(this, _newest, Earlier);

    public void Add(in LimiterDecision decision, UseCalendar calendar)
    {
        if (StartsAnew(decision))
        {
            this = new() { First = decision.Grant.ValidAt };
        }

        Add(decision.Grant.Permits, decision.Grant.ValidAt, calendar);
    }

    public void Add(long permits, long at, UseCalendar calendar)
    {
        if (permits <= 0)
        {
            return;
        }

        Last = Math.Max(Last, SecondOf(at));
        if (_newest.Permits == 0 && _earlier is null)
        {
            this = Of(permits, at, Math.Min(First, at)) with { ConvertedAt = ConvertedAt, FadedAt = FadedAt };
        }
        else if (at < First)
        {
            AddBeforeFirst(permits, at, calendar);
        }
        else if (Contains(_newest, at))
        {
            _newest.Permits = Sum(_newest.Permits, permits);
        }
        else if (at > _newest.At)
        {
            AddEntry(new(SlotOf(at), Sum(0, permits)), calendar);
        }
        else
        {
            Insert(permits, at, calendar);
        }
    }

    /// <summary>Keeps the coming use apart from that of the same quarter of an hour so far.</summary>
    public void Split(long now, UseCalendar calendar)
    {
        if (_newest.Permits > 0 && Contains(_newest, now))
        {
            AddEntry(new(now, 0), calendar);
        }
    }

    /// <summary>Returns the permits that were certainly used after an instant.</summary>
    public readonly long UsedAfter(long instant)
    {
        if (instant >= _newest.At)
        {
            return 0;
        }

        var entries = Unpack(stackalloc LogEntry[Capacity]);
        return Total(entries[..PlaceOf(instant, entries)]);
    }

    /// <summary>Returns the permits of the entry of an instant and of all later ones.</summary>
    public readonly long UsedSince(long instant)
    {
        if (instant >= _newest.At)
        {
            return _newest.Permits;
        }

        var entries = Unpack(stackalloc LogEntry[Capacity]);
        return Total(entries[..(PlaceOf(instant, entries) + 1)]);
    }

    /// <summary>Takes returned permits from the entry of their instant, and the rest from earlier entries.</summary>
    public void Remove(in Grant grant, long now)
    {
        if (grant.ValidAt >= _newest.At && grant.Permits <= _newest.Permits && _newest.At <= now)
        {
            _newest.Permits -= grant.Permits;
            return;
        }

        var entries = Unpack(stackalloc LogEntry[Capacity]);
        var left = grant.Permits;
        foreach (ref var entry in entries[PlaceOf(grant.ValidAt, entries)..])
        {
            var taken = Math.Min(left, entry.Permits);
            entry.Permits -= taken;
            left -= taken;
        }

        while (entries.Length > 1 && entries[^1].Permits == 0)
        {
            entries = entries[..^1];
            First = entries[^1].At;
        }

        // A reservation that has come back is no longer the latest use.
        while (entries.Length > 1 && entries[0].Permits == 0 && entries[0].At > now)
        {
            entries = entries[1..];
            var date = DateOf(entries[0]);
            Last = SecondOf(entries[0].At > now ? date : Math.Min(date, now));
        }

        Pack(entries);
    }

    /// <summary>Writes the entries with their starts into a buffer, the newest first, and returns that part of it.</summary>
    public readonly Span<LogEntry> Unpack(Span<LogEntry> buffer) => UseLogFormat.Unpack(_newest, Earlier, buffer);

    /// <summary>Returns the instant as of which an entry counts: the end of its quarter of an hour, or the latest use.</summary>
    public readonly long DateOf(LogEntry entry) => Math.Min(SlotOf(entry.At) + SlotTicks - 1, Last);

    private static long Total(ReadOnlySpan<LogEntry> entries)
    {
        var total = 0L;
        foreach (var entry in entries)
        {
            total += entry.Permits;
        }

        return total;
    }

    private static bool Contains(LogEntry entry, long instant) => entry.At <= instant && entry.At >= SlotOf(instant);

    private static int CountAfter(long instant, ReadOnlySpan<LogEntry> entries)
    {
        var count = 0;
        while (count < entries.Length && entries[count].At > instant)
        {
            count++;
        }

        return count;
    }

    /// <summary>Finds the entry that has the permits of an instant. The oldest one also has those that the log began with.</summary>
    private static int PlaceOf(long instant, ReadOnlySpan<LogEntry> entries) => CountAfter(instant, entries[..^1]);

    private void AddBeforeFirst(long permits, long at, UseCalendar calendar)
    {
        var entries = Unpack(stackalloc LogEntry[Capacity]);
        entries[^1].At = Math.Max(entries[^1].At, First);
        Pack(entries);
        First = at;
        Insert(permits, at, calendar);
    }

    private void Insert(long permits, long at, UseCalendar calendar)
    {
        var entries = Unpack(stackalloc LogEntry[Capacity]);
        var place = CountAfter(at, entries);
        if (place < entries.Length && Contains(entries[place], at))
        {
            entries[place].Permits = Sum(entries[place].Permits, permits);
            Pack(entries);
        }
        else
        {
            AddEntry(new(SlotOf(at), Sum(0, permits)), calendar);
        }
    }

    private void AddEntry(LogEntry entry, UseCalendar calendar)
    {
        if (entry.At < _newest.At || _newest.Permits == 0 || Count == Capacity)
        {
            RepackWith(entry, calendar);
            return;
        }

        _earlier = UseLogFormat.Prepend(_newest, later: entry.At, Earlier, Count);
        _newest = entry;
    }

    private void RepackWith(LogEntry entry, UseCalendar calendar)
    {
        Span<LogEntry> buffer = stackalloc LogEntry[Capacity + 1];
        var entries = Unpack(buffer);
        var place = CountAfter(entry.At, entries);
        entries[place..].CopyTo(buffer[(place + 1)..]);
        buffer[place] = entry;

        // An empty entry is kept only while it is the newest.
        var makesRoom = place == 0 && _newest.Permits == 0;
        var isOverfull = entries.Length == Capacity && !makesRoom;
        Pack(isOverfull ? UseLogMerge.Shrink(buffer, calendar) : buffer[..(entries.Length + 1)]);
    }

    private void Pack(scoped ReadOnlySpan<LogEntry> entries)
    {
        _newest = entries[0];
        _earlier = UseLogFormat.PackEarlier(entries);
    }
}
