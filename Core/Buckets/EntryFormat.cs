using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <summary>The saved form of requests and receipts. Both have the same columns, of which format 1 has only the first ones.</summary>
internal static class EntryFormat
{
    private const int FirstBytes = (2 * 16) + (12 * sizeof(long));
    private const int Bytes = FirstBytes + 16 + (2 * sizeof(long));
    private const long Most = Limits.MaxPermits;

    [Flags]
    private enum Marks : long
    {
        None = 0,
        Hold = 1,
        OfBalance = 2,
        Repeated = 4,
        Receipt = 8,

        // Format 3: the calls that hold the request follow its columns.
        Calls = 16,

        // Format 3.
        Refunded = 32,

        // Format 4. Only a rule with an overflow sets it.
        PassedOn = 64,
        All = Hold | OfBalance | Repeated | Receipt | Calls | Refunded | PassedOn,
    }

    public static StateWriter Write(StateWriter writer, IReadOnlyCollection<LedgerEntry> entries)
    {
        writer.Add((long)entries.Count);
        foreach (var entry in entries)
        {
            if (entry is RequestEntry request)
            {
                Write(writer, request);
            }
            else
            {
                var receipt = (ReceiptEntry)entry;
                Columns.Of(receipt).Write(writer).Add((long)Marks.Receipt).Add(0L).Add(receipt.Effect.Before).Add(receipt.Effect.After);
            }
        }

        return writer;
    }

    /// <summary>Reads entries. A request that has not ended is open; only its bucket knows whether it has expired.</summary>
    public static LedgerEntry[] Read(ref StateReader reader)
    {
        var entries = new LedgerEntry[reader.Count(Bytes)];
        for (var i = 0; i < entries.Length; i++)
        {
            var (columns, marks, grace) = (Columns.Read(ref reader), (Marks)reader.Long(0, (long)Marks.All), reader.Instant());
            if (marks.HasFlag(Marks.Receipt))
            {
                entries[i] = columns.ToReceipt(reader.Long(-Most, Most), reader.Long(-Most, Most));
            }
            else
            {
                var request = columns.ToRequest(marks, grace, reader.AnyGuid());
                entries[i] = marks.HasFlag(Marks.Calls) ? request with { Calls = new(columns.Call, ReadCalls(ref reader)) } : request;
            }
        }

        return entries;
    }

    /// <summary>Reads requests of format 1. It does not tell holds from other requests, so every open request counts as one.</summary>
    public static LedgerEntry[] ReadFirst(ref StateReader reader, bool isOfBalance)
    {
        var requests = new LedgerEntry[reader.Count(FirstBytes)];
        for (var i = 0; i < requests.Length; i++)
        {
            var columns = Columns.Read(ref reader);
            requests[i] = columns.ToRequest(
                isOfBalance ? Marks.Hold | Marks.OfBalance : Marks.Hold, columns.Ended is null ? RequestId.MaxLifetime.Ticks : 0, default);
        }

        return requests;
    }

    private static void Write(StateWriter writer, RequestEntry request)
    {
        var marks = (request.IsHold ? Marks.Hold : Marks.None) | (request.IsOfBalance ? Marks.OfBalance : Marks.None)
            | (request.IsRefunded ? Marks.Refunded : Marks.None) | request.Calls.Holding switch { null => Marks.None, [] => Marks.Repeated, _ => Marks.Calls };
        marks |= request.IsPassedOn ? Marks.PassedOn : Marks.None;
        Columns.Of(request).Write(writer).Add((long)marks).Add(request.GraceTicks).Add(request.Secret);
        if (request.Calls.Holding is { Length: > 0 } calls)
        {
            writer.Add((long)calls.Length);
            Array.ForEach(calls, call => writer.Add(call));
        }
    }

    private static long[] ReadCalls(ref StateReader reader)
    {
        var calls = new long[reader.Long(1, RequestCalls.MaxKnown)];
        for (var i = 0; i < calls.Length; i++)
        {
            calls[i] = reader.Long(long.MinValue, long.MaxValue);
        }

        return calls;
    }

    /// <summary>The columns of format 1. A receipt has its amount in <c>Content</c>, its kind in <c>Units</c>, and its instant in <c>Grant</c>.</summary>
    private readonly record struct Columns(
        Guid Id, long Call, long Content, long Units, bool ReturnsAtEnd, Grant Grant, long EndsAt, long CountsUntil, Settlement? Ended)
    {
        // The grant of a window never expires, so that column has room for this instant. To earlier releases, it still means never.
        private long ExtraAt => Grant.ExpiresAt >= Ticks.Never - Ticks.MaxInstant ? Ticks.Never - Grant.ExpiresAt : 0;

        public static Columns Of(RequestEntry request) => new(
            request.Id,
            request.Calls.Latest,
            request.Content,
            request.Units,
            request.ReturnsAtEnd,
            request.Grant with { ExpiresAt = request.Grant.ExpiresAt - request.ExtraAt },
            request.EndsAt,
            request.CountsUntil,
            request.HasEnded ? request.Settlement : null);

        // Earlier releases ignore the two named columns of a receipt.
        public static Columns Of(ReceiptEntry receipt) => new(
            receipt.Id,
            receipt.Call,
            receipt.Amount,
            (long)receipt.Kind,
            ReturnsAtEnd: receipt.IsEmpty,
            new(0, receipt.Effect.At),
            receipt.EndsAt,
            CountsUntil: receipt.GrantedAt,
            null);

        public static Columns Read(ref StateReader reader)
        {
            var (id, call, content) = (reader.Guid(), reader.Long(long.MinValue, long.MaxValue), reader.Long(long.MinValue, long.MaxValue));
            var (units, returnsAtEnd) = (reader.Long(0, Most), reader.Long(0, 1) == 1);
            var grant = new Grant(reader.Long(0, Most), reader.Instant(), reader.Long(0, Ticks.Never), reader.AnyGuid());
            var (endsAt, countsUntil, charged) = (reader.Long(0, Ticks.Never), reader.Long(0, Ticks.Never), reader.Long(-1, Most));
            var settlement = new Settlement(charged, reader.Long(0, Most), reader.Long(0, 1) == 1);
            return new(id, call, content, units, returnsAtEnd, grant, endsAt, countsUntil, charged < 0 ? null : settlement);
        }

        public StateWriter Write(StateWriter writer) => writer.Add(Id).Add(Call).Add(Content).Add(Units).Add(ReturnsAtEnd ? 1L : 0)
            .Add(Grant.Permits).Add(Grant.ValidAt).Add(Grant.ExpiresAt).Add(Grant.LeaseId).Add(EndsAt).Add(CountsUntil)
            .Add(Ended?.Charged ?? -1).Add(Ended?.Uncharged ?? 0).Add(Ended?.IsLate == true ? 1L : 0);

        public ReceiptEntry ToReceipt(long before, long after) => Units <= (long)ReceiptKind.Refund
            ? new(Id, EndsAt, (ReceiptKind)Units, Content, Call, new(Grant.ValidAt, before, after))
            {
                IsEmpty = ReturnsAtEnd,
                GrantedAt = CountsUntil,
            }
            : throw new FormatException($"The saved state has a receipt of the unknown kind {Units}.");

        public RequestEntry ToRequest(Marks marks, long graceTicks, Guid secret) => new(Id, EndsAt)
        {
            State = Ended is { } settlement ? RequestEntry.StateOf(settlement) : RequestState.Open,
            Settlement = Ended ?? default,
            Content = Content,
            Units = Units,
            Secret = secret,
            Calls = new(Call, marks.HasFlag(Marks.Repeated) ? [] : null),
            Grant = Grant with { ExpiresAt = Grant.ExpiresAt + ExtraAt },
            ExtraAt = ExtraAt,
            CountsUntil = CountsUntil,
            GraceTicks = graceTicks,
            ReturnsAtEnd = ReturnsAtEnd,
            IsHold = marks.HasFlag(Marks.Hold),
            IsOfBalance = marks.HasFlag(Marks.OfBalance),
            IsRefunded = marks.HasFlag(Marks.Refunded),
            IsPassedOn = marks.HasFlag(Marks.PassedOn),
        };
    }
}
