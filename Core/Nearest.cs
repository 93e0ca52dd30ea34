using System.ComponentModel;

namespace Throttle.Core;

/// <summary>Finds the known word that is most similar to a misspelled one.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Nearest
{
    private const int MaxLength = 30;

    /// <summary>
    /// Returns the sentence <c>Did you mean 'x'?</c> with a space before it, or an empty text when no word is similar. Case, hyphens and
    /// underscores do not matter. A text of more than 30 characters is similar to nothing.
    /// </summary>
    /// <param name="text">The unknown word.</param>
    /// <param name="words">The known words.</param>
    public static string Hint(string text, IEnumerable<string> words) => Of(text, words) is { } word ? $" Did you mean '{word}'?" : "";

    /// <summary>Returns the most similar known word, or null when none is similar; see <see cref="Hint"/>.</summary>
    public static string? Of(string text, IEnumerable<string> words)
    {
        ArgumentNullException.ThrowIfNull(text);
        if (text.Length > MaxLength)
        {
            return null;
        }

        var normal = Normalise(text);
        var (word, distance) = words
            .Select(word => (Word: word, Distance: Distance(normal, Normalise(word))))
            .DefaultIfEmpty((Word: "", Distance: int.MaxValue))
            .MinBy(pair => pair.Distance);
        return distance <= Math.Max(1, word.Length / 3) && distance < word.Length ? word : null;
    }

    // onError and on_error are other spellings of on-error.
    private static string Normalise(string text) =>
        text.Replace("-", "", StringComparison.Ordinal).Replace("_", "", StringComparison.Ordinal).ToLowerInvariant();

    /// <summary>Returns the number of insertions, deletions and replacements that turn one text into the other.</summary>
    private static int Distance(string from, string to)
    {
        var row = Enumerable.Range(0, to.Length + 1).ToArray();
        for (var i = 1; i <= from.Length; i++)
        {
            var diagonal = row[0];
            row[0] = i;
            for (var j = 1; j <= to.Length; j++)
            {
                var replace = diagonal + (from[i - 1] == to[j - 1] ? 0 : 1);
                diagonal = row[j];
                row[j] = Math.Min(replace, Math.Min(row[j], row[j - 1]) + 1);
            }
        }

        return row[^1];
    }
}
