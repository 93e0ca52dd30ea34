using System.IO.Compression;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Throttle.Core.Text;
using Throttle.Grains.Storage;

namespace Throttle.Silo.Backups;

/// <summary>Reads and checks an export. It may be compressed with gzip, and be in any encoding of <see cref="SavedText"/>.</summary>
/// <param name="file">A stream that can seek, and that stays open.</param>
/// <param name="mostLineBytes">See <see cref="LineLimit"/>.</param>
internal sealed class ExportReader(Stream file, long mostLineBytes)
{
    private const string NoExport = "it does not begin like a file of 'throttle export'.";

    /// <summary>The last line, once all records were read.</summary>
    public ExportLine Last { get; private set; } = new();

    /// <summary>The SHA-256 of all values, once they were read.</summary>
    public byte[] Hash { get; private set; } = [];

    /// <summary>Reads the records from the start.</summary>
    /// <exception cref="InvalidDataException">The file is damaged or incomplete. The message continues a sentence.</exception>
    public async IAsyncEnumerable<RawRecord> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await using var unpacked = Unpack(file);
        var (start, source) = (StartOf(file), unpacked ?? file);
        await using var transcoded = SavedText.IsWide(start) ? SavedText.AsUtf8(source, start, leaveOpen: true) : null;
        if (transcoded is null && unpacked is null && start is not [(byte)'{' or 0xEF or (byte)' ' or (byte)'\t' or (byte)'\r' or (byte)'\n', ..])
        {
            throw new InvalidDataException(NoExport);
        }

        await using var text = new LineLimit(transcoded ?? source, mostLineBytes);
        await using var lines = JsonSerializer.DeserializeAsyncEnumerable(text, ExportJson.Default.ExportLine, topLevelValues: true, cancellationToken)
            .GetAsyncEnumerator(cancellationToken);
        RequireHead(await NextAsync(lines, text).ConfigureAwait(false));
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var count = 0L;
        ExportLine? line;
        while ((line = await NextAsync(lines, text).ConfigureAwait(false)) is { Records: null })
        {
            var raw = RecordOf(line, ++count);
            hash.AppendData(raw.Value);
            yield return raw;
        }

        Hash = hash.GetHashAndReset();
        var fault = line is null ? $"it was cut off after {count} records."
            : line.Records != count ? $"it has {count} records, but its last line says {line.Records}."
            : count == 0 ? "it has no records."
            : line.Sha256?.Equals(Convert.ToHexString(Hash), StringComparison.OrdinalIgnoreCase) == false
                ? "its records do not fit the checksum in its last line; a line was replaced, repeated or moved."
            : await NextAsync(lines, text).ConfigureAwait(false) is not null ? "it continues after its last line."
            : null;
        Last = fault is null ? line! : throw new InvalidDataException(fault);
    }

    private static void RequireHead(ExportLine? head)
    {
        if (head is not { Format: ExportLine.FormatName, Version: ExportLine.LatestVersion })
        {
            throw new InvalidDataException(head?.Format != ExportLine.FormatName
                ? NoExport
                : $"its format has version {head.Version}, and this version of Throttle reads {ExportLine.LatestVersion}.");
        }
    }

    /// <summary>Goes to the start of a file. Returns its content if it is compressed, and otherwise null.</summary>
    private static GZipStream? Unpack(Stream file)
    {
        file.Position = 0;
        var isGzip = (file.ReadByte(), file.ReadByte()) is (0x1F, 0x8B);
        file.Position = 0;
        return isGzip ? new GZipStream(file, CompressionMode.Decompress, leaveOpen: true) : null;
    }

    /// <summary>Returns the first bytes of the text, and goes back to the start of the file.</summary>
    private static byte[] StartOf(Stream file)
    {
        using var unpacked = Unpack(file);
        var start = new byte[SavedText.MarkBytes];
        var length = (unpacked ?? file).ReadAtLeast(start, start.Length, throwOnEndOfStream: false);
        file.Position = 0;
        return start[..length];
    }

    private static async ValueTask<ExportLine?> NextAsync(IAsyncEnumerator<ExportLine?> lines, LineLimit text)
    {
        try
        {
            var line = await lines.MoveNextAsync().ConfigureAwait(false) ? lines.Current ?? new() : null;
            text.EndLine();
            return line;
        }
        catch (JsonException e) when (e.GetBaseException() is DecoderFallbackException)
        {
            throw new InvalidDataException(new InvalidTextException((e.LineNumber ?? 0) + 1, "is not valid UTF-8").Message, e);
        }
        catch (JsonException e)
        {
            throw new InvalidDataException($"line {e.LineNumber + 1} is damaged or cut off.", e);
        }
    }

    private static RawRecord RecordOf(ExportLine line, long number) =>
        line is { State: { } state, Grain: { } grain, Key: { } key, Value: { } value } && new RecordName(state, grain, key) is var name
        && !(state + grain).Contains('/', StringComparison.Ordinal) && RecordChecksum.TryOpen(name, value, out var payload) && payload.Length < value.Length
            ? new(name, "", value)
            : throw new InvalidDataException($"record {number} is incomplete, or its checksum is wrong.");
}
