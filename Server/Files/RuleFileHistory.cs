using System.Security.Cryptography;
using System.Text;
using Throttle.Core.Rules;
using Throttle.Server.RuleFiles;

namespace Throttle.Server.Files;

/// <summary>The rule files that have been in force, up to one version of the rules.</summary>
/// <param name="Version">That version.</param>
/// <param name="Files">Each file's fingerprint and the time at which it came into force, the newest first.</param>
/// <param name="Edits">The fingerprints of the latest versions that came from no file. A file may have had the same rules.</param>
internal sealed record RuleFileHistory(long Version, IReadOnlyList<(string Fingerprint, DateTimeOffset At)> Files, IReadOnlyList<string> Edits)
{
    private const string Prefix = "sha256:";

    // A version without a fingerprint in its comment has to be fetched whole.
    private const int MaxFetched = 20;

    /// <summary>Returns a text that is equal for equal rules, whatever their comments and layout.</summary>
    public static string FingerprintOf(IEnumerable<Rule> rules) =>
        Prefix + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(RuleFileWriter.Write(rules))), 0, 8);

    public static async Task<RuleFileHistory> ReadAsync(IRuleHistory history, long version, CancellationToken cancellationToken)
    {
        var files = new List<(string, DateTimeOffset)>();
        var fetched = 0;
        var versions = await history.ListAsync(version + 1, IRuleHistory.MaxVersions, cancellationToken).ConfigureAwait(false);
        foreach (var past in versions.Where(past => IsOfFile(past.Note)))
        {
            if (past.Note.Comment is { } comment && comment.StartsWith(Prefix, StringComparison.Ordinal))
            {
                files.Add((comment, past.At));
            }
            else if (++fetched <= MaxFetched && await history.FindAsync(past.Number, cancellationToken).ConfigureAwait(false) is { } found)
            {
                files.Add((FingerprintOf(found.Rules), past.At));
            }
        }

        var edits = new List<string>();
        foreach (var past in versions.Where(past => !IsOfFile(past.Note)).Take(MaxFetched))
        {
            edits.AddRange(await history.FindAsync(past.Number, cancellationToken).ConfigureAwait(false) is { } found ? [FingerprintOf(found.Rules)] : []);
        }

        return new(version, files, edits);
    }

    private static bool IsOfFile(EditNote note) => note.Author == EditNote.File.Author || note == EditNote.Start || note == EditNote.Recovery;
}
