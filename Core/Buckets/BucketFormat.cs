using System.Text;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <summary>
/// The saved form of a bucket. Most buckets are only the state of their limiter. Ids and resting limits stand before it, after a first byte that no
/// limiter uses.
/// </summary>
internal static class BucketFormat
{
    private const int FirstNoteBytes = (2 * 16) + (12 * sizeof(long));
    private const int NoteBytes = FirstNoteBytes + 16 + (2 * sizeof(long));

    private static readonly StateKind First = new(200, "bucket with ids");
    private static readonly StateKind Second = new(201, "bucket with ids and resting limits");
    private static readonly StateKind Page = new(202, "page of ids");

    [Flags]
    private enum Marks : long
    {
        None = 0,
        Hold = 1,
        OfBalance = 2,
        Repeated = 4,
        Receipt = 8,
        All = Hold | OfBalance | Repeated | Receipt,
    }

    /// <summary>Saves a bucket.</summary>
    /// <param name="state">The saved state of the limiter.</param>
    /// <param name="noted">The ids, or null.</param>
    /// <param name="resting">The resting limits, or null.</param>
    /// <param name="ahead">The permits that resting quotas count in addition.</param>
    /// <param name="isPaged">Whether to leave out the ids that are stored in pages.</param>
    public static byte[] Write(byte[] state, NotedGrants? noted, RestingLimits? resting, long ahead = 0, bool isPaged = false)
    {
        if (noted is null && resting is null)
        {
            return state;
        }

        var writer = new StateWriter(Second).Add(noted?.ExpiredUntil ?? 0);
        WriteNotes(writer, (isPaged ? noted?.Unpaged?.Values : null) ?? noted?.All ?? []);
        writer.Add((long)(resting?.All.Count ?? 0));
        foreach (var limit in resting?.All ?? [])
        {
            WriteSpec(writer, limit.Bucket.Spec);
            writer.Add(limit.Bucket.Save()).Add(limit.Since).Add(limit.Until).Add(limit.UsedWith(ahead));
        }

        return [.. writer.ToArray(), .. state];
    }

    /// <summary>Saves the part of a bucket that version 0.1.0 knows, in its format.</summary>
    public static byte[] WriteFirst(byte[] state, NotedGrants? noted)
    {
        if (noted?.All.Where(note => note is { Receipt: null, IsExpired: false }).ToArray() is not { Length: > 0 } requests)
        {
            return state;
        }

        var writer = new StateWriter(First).Add((long)requests.Length);
        Array.ForEach(requests, request => WriteFirstPart(writer, request));
        return [.. writer.ToArray(), .. state];
    }

    public static byte[] WritePage(IReadOnlyCollection<NotedGrant> notes) => WriteNotes(new(Page), notes).ToArray();

    /// <exception cref="FormatException">The bytes were not written by <see cref="WritePage"/>.</exception>
    public static NotedGrant[] ReadPage(ReadOnlySpan<byte> saved)
    {
        var reader = new StateReader(saved, Page);
        var notes = ReadNotes(ref reader);
        reader.End();
        return notes;
    }

    /// <summary>Reads what stands before the state of the limiter, in either format.</summary>
    /// <param name="saved">The saved bucket; afterwards, the state of its limiter.</param>
    /// <param name="spec">The limit of the bucket.</param>
    /// <param name="paged">The ids from the bucket's pages, the oldest first; null if it has none.</param>
    /// <exception cref="FormatException">The bytes are not a saved bucket.</exception>
    public static (NotedGrants? Noted, RestingLimits? Resting) Split(ref ReadOnlySpan<byte> saved, LimiterSpec spec, IEnumerable<NotedGrant>? paged)
    {
        if (!HasMore(saved))
        {
            return default;
        }

        if (saved[0] == First.Number)
        {
            return (SplitFirst(ref saved, spec), null);
        }

        var reader = new StateReader(saved, Second);
        var noted = new NotedGrants { ExpiredUntil = reader.Instant() };
        Replay(noted, paged ?? []);
        noted.Unpaged = paged is null ? null : [];
        Replay(noted, ReadNotes(ref reader));
        var resting = new RestingLimits();
        for (var left = reader.Count(sizeof(long)); left > 0; left--)
        {
            resting.Add(new(ReadResting(ref reader), reader.Instant(), reader.Long(0, Ticks.Never)) { Used = reader.Long(0, Limits.MaxPermits) });
        }

        saved = reader.Rest;
        return (noted, resting);
    }

    private static bool HasMore(ReadOnlySpan<byte> saved) => !saved.IsEmpty && (saved[0] == First.Number || saved[0] == Second.Number);

    private static NotedGrants SplitFirst(ref ReadOnlySpan<byte> saved, LimiterSpec spec)
    {
        var reader = new StateReader(saved, First);
        var noted = new NotedGrants();
        for (var left = reader.Count(FirstNoteBytes); left > 0; left--)
        {
            // This format does not tell holds from other requests, so every open request counts as one.
            var note = ReadFirstPart(ref reader);
            noted.Set(note with
            {
                Request = note.Request with { IsHold = true },
                IsOfBalance = spec is CreditsSpec,
                GraceTicks = note.Settlement is null ? RequestId.MaxLifetime.Ticks : 0,
            });
        }

        saved = reader.Rest;
        return noted;
    }

    private static void Replay(NotedGrants noted, IEnumerable<NotedGrant> notes)
    {
        foreach (var note in notes)
        {
            note.IsExpired = note.EndsAt <= noted.ExpiredUntil;
            noted.Set(note);
        }
    }

    private static StateWriter WriteNotes(StateWriter writer, IReadOnlyCollection<NotedGrant> notes)
    {
        writer.Add((long)notes.Count);
        foreach (var note in notes)
        {
            var marks = (note.Request.IsHold ? Marks.Hold : Marks.None) | (note.IsOfBalance ? Marks.OfBalance : Marks.None)
                | (note.IsRepeated ? Marks.Repeated : Marks.None) | (note.Receipt is null ? Marks.None : Marks.Receipt);
            WriteFirstPart(writer, note).Add((long)marks).Add(note.GraceTicks);
            _ = note.Receipt is { } receipt ? writer.Add(receipt.Before).Add(receipt.After) : writer.Add(note.Request.Secret);
        }

        return writer;
    }

    private static NotedGrant[] ReadNotes(ref StateReader reader)
    {
        const long Most = Limits.MaxPermits;
        var notes = new NotedGrant[reader.Count(NoteBytes)];
        for (var i = 0; i < notes.Length; i++)
        {
            var (note, marks) = (ReadFirstPart(ref reader), (Marks)reader.Long(0, (long)Marks.All));
            note = note with { GraceTicks = reader.Instant(), IsOfBalance = marks.HasFlag(Marks.OfBalance), IsRepeated = marks.HasFlag(Marks.Repeated) };
            notes[i] = marks.HasFlag(Marks.Receipt)
                ? note with { Receipt = new(note.Grant.ValidAt, reader.Long(-Most, Most), reader.Long(-Most, Most)) }
                : note with { Request = note.Request with { Secret = reader.AnyGuid(), IsHold = marks.HasFlag(Marks.Hold) } };
        }

        return notes;
    }

    private static StateWriter WriteFirstPart(StateWriter writer, NotedGrant noted)
    {
        var (request, grant) = (noted.Request, noted.Grant);
        return writer.Add(request.Id).Add(request.Call).Add(request.Content).Add(request.Units).Add(request.ReturnsAtEnd ? 1L : 0)
            .Add(grant.Permits).Add(grant.ValidAt).Add(grant.ExpiresAt).Add(grant.LeaseId).Add(noted.EndsAt).Add(noted.CountsUntil)
            .Add(noted.Settlement?.Charged ?? -1).Add(noted.Settlement?.Uncharged ?? 0).Add(noted.Settlement?.IsLate == true ? 1L : 0);
    }

    private static NotedGrant ReadFirstPart(ref StateReader reader)
    {
        var (id, call) = (reader.Guid(), reader.Long(long.MinValue, long.MaxValue));
        var request = new RequestNote(id, reader.Long(long.MinValue, long.MaxValue), reader.Long(0, Limits.MaxPermits), 0, reader.Long(0, 1) == 1) { Call = call };
        var grant = new Grant(reader.Long(0, Limits.MaxPermits), reader.Instant(), reader.Long(0, Ticks.Never), reader.AnyGuid());
        var (endsAt, countsUntil, charged) = (reader.Long(0, Ticks.Never), reader.Long(0, Ticks.Never), reader.Long(-1, Limits.MaxPermits));
        var settlement = new Settlement(charged, reader.Long(0, Limits.MaxPermits), reader.Long(0, 1) == 1);
        return new(request, grant, endsAt, countsUntil) { Settlement = charged < 0 ? null : settlement };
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
        return HasMore(state)
            ? throw new FormatException("A resting limit of the saved state holds more than the state of a limiter.")
            : Bucket.Restore(RuleFields.UnpackLimit(algorithm, numbers, texts), state);
    }
}
