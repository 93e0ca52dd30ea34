using System.Globalization;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;

namespace Throttle.Cli.Data;

/// <summary>A bucket as the server lists it.</summary>
internal sealed partial record BucketRow(string Key, string Rule, long? Limit, long? Remaining, decimal? ResetAfter, long? Balance = null, string? Error = null)
{
    // The key comes first: a spreadsheet that expects semicolons honours quotes only at the start of a line.
    public const string CsvHead = "key,rule,limit,used,remaining,balance,reset_after,error,resting_use";

    /// <summary>The permits that count against the limit now; null for a balance, which has no period.</summary>
    /// <remarks>A server before version 0.4.0 does not send this number.</remarks>
    public long? Used { get => field ?? (ResetAfter is null ? null : Limit - Remaining); init; }

    /// <summary>The use of a quota that rests while the key has another limit; null if there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? RestingUse { get; init; }

    // Formulas and numbers do not begin with a letter. Truth values and dates can.
    [GeneratedRegex(@"^(\P{L}|(true|false)\s*$|(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)\p{L}*\W*\d)", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex NoText { get; }

    public string ToCsv() => string.Create(
        CultureInfo.InvariantCulture,
        $"{Cell(Key)},{Cell(Rule)},{Limit},{Used},{Remaining},{Balance},{ResetAfter},{Cell(Error)},{RestingUse}");

    /// <summary>Quotes a text, with an apostrophe before it if a spreadsheet would convert it. Removing one leading apostrophe gives the text back.</summary>
    private static string Cell(string? text) =>
        text is null ? "" : $"\"{(NoText.IsMatch(text) ? "'" : "")}{text.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";
}
