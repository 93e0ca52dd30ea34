using Throttle.Core.Limiters;
using Throttle.Core.Time;
using static Throttle.Core.Buckets.UseLog;

namespace Throttle.Core.Buckets;

/// <summary>The saved form of a <see cref="UseLog"/>. Numbers have seven bits in each byte, so an entry takes about three.</summary>
/// <remarks>
/// The instants of the log come first, then the newest entry, the length of the others, and those. A start is written as the quarters of an
/// hour by which it precedes a later instant, doubled. If that number is odd, the ticks into its quarter follow.
/// </remarks>
internal static class UseLogFormat
{
    private const int NumberBytes = 9;
    private const int EntryBytes = 3 * NumberBytes;
    private const int MoreFollows = 0x80;

    private static readonly StateKind SixEntries = new(204, "use of a quota in six entries");
    private static readonly StateKind Kind = new(205, "use of a quota");

    /// <summary>Stands for a log that follows from its state, as that of a rare key does. It is read as an empty one.</summary>
    public static byte[] OneSecond { get; } = [206];

    public static byte[] Write(in UseLog log, LogEntry newest, ReadOnlySpan<byte> earlier)
    {
        // Each write of a quota comes here, so this allocates only the result.
        Span<byte> head = stackalloc byte[(6 * NumberBytes) + EntryBytes];
        var rest = head;
        WriteNumber(log.ConvertedAt, ref rest);
        WriteNumber(log.FadedAt, ref rest);
        WriteNumber(log.Last / TimeSpan.TicksPerSecond, ref rest);
        WriteInstant(log.First, log.Last, ref rest);
        WriteEntry(newest, log.Last, ref rest);
        WriteNumber(earlier.Length, ref rest);
        return [Kind.Number, .. head[..^rest.Length], .. earlier];
    }

    /// <summary>Reads a log, if the bytes start with one, and leaves those that follow.</summary>
    /// <exception cref="FormatException">The log is damaged.</exception>
    public static UseLog? Read(ref ReadOnlySpan<byte> saved)
    {
        if (saved.StartsWith(OneSecond))
        {
            saved = saved[1..];
            return default(UseLog);
        }

        if (!saved.StartsWith(Kind.Number))
        {
            return saved.StartsWith(SixEntries.Number) ? ReadSixEntries(ref saved) : null;
        }

        saved = saved[1..];
        var convertedAt = ReadNumber(ref saved, Ticks.MaxInstant);
        var fadedAt = ReadNumber(ref saved, Ticks.MaxInstant);
        var last = ReadNumber(ref saved, Ticks.MaxInstant / TimeSpan.TicksPerSecond) * TimeSpan.TicksPerSecond;
        var first = ReadInstant(ref saved, last);
        var newest = ReadEntry(ref saved, last);
        var length = (int)ReadNumber(ref saved, Capacity * EntryBytes);
        var earlier = length <= saved.Length ? saved[..length] : throw Damaged();
        saved = saved[length..];
        var entries = Unpack(newest, earlier, stackalloc LogEntry[Capacity]);
        return new UseLog(first, last, entries) { ConvertedAt = convertedAt, FadedAt = fadedAt };
    }

    /// <summary>Returns the number and the form of the entries after the first one that have permits; null for none.</summary>
    public static byte[]? PackEarlier(ReadOnlySpan<LogEntry> entries)
    {
        Span<byte> packed = stackalloc byte[entries.Length * EntryBytes];
        var rest = packed;
        var later = entries[0].At;
        byte count = 0;
        foreach (var entry in entries[1..])
        {
            if (entry.Permits > 0)
            {
                WriteEntry(entry, later, ref rest);
                later = entry.At;
                count++;
            }
        }

        return count == 0 ? null : [count, .. packed[..^rest.Length]];
    }

    /// <summary>Returns the result of <see cref="PackEarlier"/> for an entry and the packed ones before it, which stay packed.</summary>
    public static byte[] Prepend(LogEntry entry, long later, ReadOnlySpan<byte> earlier, int total)
    {
        Span<byte> packed = stackalloc byte[EntryBytes];
        var rest = packed;
        WriteEntry(entry, later, ref rest);
        return [(byte)total, .. packed[..^rest.Length], .. earlier];
    }

    /// <summary>Writes the newest entry and the packed ones into a buffer, and returns that part of it.</summary>
    public static Span<LogEntry> Unpack(LogEntry newest, scoped ReadOnlySpan<byte> earlier, Span<LogEntry> buffer)
    {
        buffer[0] = newest;
        var count = 1;
        while (!earlier.IsEmpty && count < Capacity)
        {
            buffer[count] = ReadEntry(ref earlier, buffer[count - 1].At);
            count++;
        }

        return earlier.IsEmpty ? buffer[..count] : throw Damaged();
    }

    /// <summary>Reads the other form of format 4. Each entry has its age in quarters of an hour above 47 bits of permits.</summary>
    private static UseLog ReadSixEntries(ref ReadOnlySpan<byte> saved)
    {
        const int PermitBits = 47;
        var reader = new StateReader(saved, SixEntries);
        var first = reader.Instant();
        var last = reader.Instant();
        var entries = new LogEntry[reader.Long(0, 6)];
        var start = SlotOf(last);
        foreach (ref var entry in entries.AsSpan())
        {
            var bits = reader.Long(1, long.MaxValue);
            start = Math.Clamp(SlotOf(last) - ((bits >> PermitBits) * SlotTicks), 0, start);
            entry = new(start, bits & ((1L << PermitBits) - 1));
        }

        saved = reader.Rest;
        return entries is [] ? Of(0, last, first) : new(first, last, entries);
    }

    private static void WriteEntry(LogEntry entry, long later, ref Span<byte> rest)
    {
        WriteInstant(entry.At, later, ref rest);
        WriteNumber(entry.Permits, ref rest);
    }

    private static LogEntry ReadEntry(ref ReadOnlySpan<byte> rest, long later)
    {
        var start = ReadInstant(ref rest, later);
        return new(start, ReadNumber(ref rest, Limits.MaxPermits));
    }

    private static void WriteInstant(long instant, long later, ref Span<byte> rest)
    {
        var slots = Math.Max(0, (later / SlotTicks) - (instant / SlotTicks));
        var offset = instant % SlotTicks;
        WriteNumber((2 * slots) + Math.Sign(offset), ref rest);
        if (offset > 0)
        {
            WriteNumber(offset, ref rest);
        }
    }

    private static long ReadInstant(ref ReadOnlySpan<byte> rest, long later)
    {
        var head = ReadNumber(ref rest, (2 * (later / SlotTicks)) + 1);
        var slot = SlotOf(later) - (head / 2 * SlotTicks);
        return long.IsOddInteger(head) ? slot + ReadNumber(ref rest, SlotTicks - 1) : slot;
    }

    private static void WriteNumber(long number, ref Span<byte> rest)
    {
        while (number >= MoreFollows)
        {
            rest[0] = (byte)((number % MoreFollows) | MoreFollows);
            rest = rest[1..];
            number >>= 7;
        }

        rest[0] = (byte)number;
        rest = rest[1..];
    }

    private static long ReadNumber(ref ReadOnlySpan<byte> rest, long most)
    {
        var number = 0L;
        for (var i = 0; i < Math.Min(rest.Length, NumberBytes); i++)
        {
            number |= (long)(rest[i] % MoreFollows) << (7 * i);
            if (rest[i] < MoreFollows)
            {
                rest = rest[(i + 1)..];
                return number <= most ? number : throw Damaged();
            }
        }

        throw Damaged();
    }

    private static FormatException Damaged() => new("The saved state has a damaged log of use.");
}
