using System.Globalization;
using System.Text.RegularExpressions;

namespace Throttle.Tests.Cli.Surface;

/// <summary>One part of the public surface as two lists: the released lines, and the lines added since.</summary>
/// <remarks>
/// A released line must stay, with two exceptions that only let the product accept more. "X at least N" and "X at most N" may widen.
/// "X requires Y" may go, but must not be added to a released X.
/// </remarks>
/// <param name="path">The path of both lists, without <c>.Shipped.txt</c> and <c>.Unshipped.txt</c>.</param>
internal sealed partial class Baseline(string path)
{
    private const string Requires = " requires ";

    /// <summary>Returns a sentence for each difference from the lists.</summary>
    /// <param name="lines">The surface of the product.</param>
    /// <param name="records">Whether to write the list of additions first. The released list is never written.</param>
    public IReadOnlyList<string> Compare(IEnumerable<string> lines, bool records)
    {
        var current = new SortedSet<string>(lines, StringComparer.Ordinal);
        var released = File.ReadLines($"{path}.Shipped.txt").ToHashSet();
        var added = current.Except(released).ToList();
        List<string> breaks =
        [
            .. released.Except(current).Where(line => !IsRelaxed(line, current)).Select(line => $"Released, but removed or changed: {line}"),
            .. added.Where(line => line.Split(Requires) is [var owner, _] && released.Contains(owner)).Select(line => $"Released without this requirement: {line}"),
        ];
        if (breaks.Count > 0)
        {
            return [.. breaks, "Keep the released form, and add the new one beside it. See docs/upgrading.md."];
        }

        if (records)
        {
            File.WriteAllText($"{path}.Unshipped.txt", string.Concat(added.Select(line => $"{line}\n")));
        }

        var recorded = File.ReadAllLines($"{path}.Unshipped.txt");
        List<string> changes = [.. added.Except(recorded).Select(line => $"New: {line}"), .. recorded.Except(added).Select(line => $"Gone before its release: {line}")];
        return changes.Count > 0 ? [.. changes, "Run 'scripts/surface record', and read the difference."] : [];
    }

    private static bool IsRelaxed(string released, SortedSet<string> current) =>
        released.Contains(Requires, StringComparison.Ordinal)
        || (ReadBound(released) is { } bound && current.Select(ReadBound).Any(other => other?.Name == bound.Name && other.Value.Width >= bound.Width));

    private static (string Name, decimal Width)? ReadBound(string line) => Bound().Match(line) is { Success: true, Groups: var parts }
        ? (parts["name"].Value, decimal.Parse(parts["number"].Value, CultureInfo.InvariantCulture) * (parts["lower"].Success ? -1 : 1))
        : null;

    [GeneratedRegex(@"^(?<name>.+ at ((?<lower>least)|most)) (?<number>-?\d+(\.\d+)?)$")]
    private static partial Regex Bound();
}
