namespace Throttle.Silo.Backups;

/// <summary>The result of a salvage.</summary>
/// <param name="Readable">The number of readable records.</param>
/// <param name="Unreadable">The number of records that have a name, but no usable value.</param>
/// <param name="HasRules">Whether the rules are among the readable records.</param>
internal sealed record SalvageReport(long Readable, long Unreadable, bool HasRules)
{
    /// <summary>The number of records that this version cannot read, but that are not damaged. They stay.</summary>
    public long Kept { get; init; }

    /// <summary>Whether a part of the file is unreadable, so that records of unknown number may be lost.</summary>
    public bool HasGaps { get; init; }

    /// <summary>The new path of the damaged database; null if no file was replaced.</summary>
    public string? Aside { get; init; }
}
