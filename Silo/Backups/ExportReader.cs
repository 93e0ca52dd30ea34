using System.IO.Compression;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Throttle.Grains.Storage;

namespace Throttle.Silo.Backups;

/// <summary>Reads and checks an export. It may be compressed with gzip, or be in UTF-16, as a redirection in Windows PowerShell writes it.</summary>
internal static class ExportReader
{
    private const string NoExport = "it does not begin like a file of 'throttle export'.";

    /// <summary>Reads the records from the start of a stream that can seek.</summary>
    /// <exception cref="InvalidDataException">The file is damaged or incomplete. The message continues a sentence.</exception>
    public static async IAsyncEnumerable<RawRecord> ReadAsync(Stream file, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await using var decoded = Decode(file);
        await using var lines = JsonSerializer.DeserializeAsyncEnumerable(decoded ?? file, ExportJson.Default.ExportLine, topLevelValues: true, cancellationToken)
            .GetAsyncEnumerator(cancellationToken);
        var head = await NextAsync(lines).ConfigureAwait(false);
        if (head is not { Format: ExportLine.FormatName, Version: ExportLine.LatestVersion })
        {
            throw new InvalidDataException(head?.Format != ExportLine.FormatName
                ? NoExport
                : $"its format has version {head.Version}, and this version of Throttle reads {ExportLine.LatestVersion}.");
        }

        var count = 0L;
        ExportLine? line;
        while ((line = await NextAsync(lines).ConfigureAwait(false)) is { Records: null })
        {
            yield return RecordOf(line, ++count);
        }

        var fault = line is null ? $"it was cut off after {count} records."
            : line.Records != count ? $"it has {count} records, but its last line says {line.Records}."
            : count == 0 ? "it has no records."
            : await NextAsync(lines).ConfigureAwait(false) is not null ? "it continues after its last line."
            : null;
        if (fault is not null)
        {
            throw new InvalidDataException(fault);
        }
    }

    private static Stream? Decode(Stream file)
    {
        file.Position = 0;
        var start = (file.ReadByte(), file.ReadByte());
        file.Position = 0;
        return start switch
        {
            (0x1F, 0x8B) => new GZipStream(file, CompressionMode.Decompress, leaveOpen: true),
            (0xFF, 0xFE) => Encoding.CreateTranscodingStream(file, Encoding.Unicode, Encoding.UTF8, leaveOpen: true),
            (0xFE, 0xFF) => Encoding.CreateTranscodingStream(file, Encoding.BigEndianUnicode, Encoding.UTF8, leaveOpen: true),
            ('{' or 0xEF or ' ' or '\t' or '\r' or '\n', _) => null,
            _ => throw new InvalidDataException(NoExport),
        };
    }

    private static async ValueTask<ExportLine?> NextAsync(IAsyncEnumerator<ExportLine?> lines)
    {
        try
        {
            return await lines.MoveNextAsync().ConfigureAwait(false) ? lines.Current ?? new() : null;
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
