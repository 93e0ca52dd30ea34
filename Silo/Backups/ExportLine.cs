namespace Throttle.Silo.Backups;

/// <summary>One line of an export. The first has format and version, the last the number of records, and each other line one record.</summary>
internal sealed record ExportLine
{
    public const string FormatName = "throttle-export";
    public const int LatestVersion = 1;

    public string? Format { get; init; }

    public int? Version { get; init; }

    public string? State { get; init; }

    public string? Grain { get; init; }

    public string? Key { get; init; }

    /// <summary>The value with its checksum, which also covers the name.</summary>
    public byte[]? Value { get; init; }

    public long? Records { get; init; }

    /// <summary>The SHA-256 of all values in their order, in hexadecimal. Exports of 0.2.0 have none.</summary>
    public string? Sha256 { get; init; }

    /// <summary>The number of records that were left out; null for none.</summary>
    public long? Unreadable { get; init; }
}
