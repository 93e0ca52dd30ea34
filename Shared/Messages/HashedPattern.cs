using System.Globalization;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Throttle.Core.Rules.Matching;
using Throttle.Core.Rules.Patterns;

namespace Throttle.Remote.Messages;

/// <summary>
/// A pattern that can be matched, but not read: each text between its stars is replaced by a hash. A matching value contains all those
/// texts, so it completes the pattern. A network stays as it is.
/// </summary>
internal sealed partial class HashedPattern
{
    /// <summary>The value of the attribute that stands for a condition, if one of its patterns matches.</summary>
    public const string Matched = "match";

    private const int HashBytes = 16;

    private readonly byte[] _salt;
    private readonly string _written;
    private readonly bool _hasSegments;
    private readonly Pattern? _network;
    private readonly HashedText[] _texts = [];

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    public HashedPattern(string written, string ruleId, string attribute)
    {
        _salt = Encoding.UTF8.GetBytes(ruleId);
        _written = written;
        _hasSegments = !Spelling.IsUserAgent(attribute);
        if (AddressBlock.LooksLikeBlock(written))
        {
            _network = Pattern.Parse(written);
        }
        else
        {
            _texts = [.. Hashes().Matches(written).Select(HashedText.Of)];
        }
    }

    /// <summary>Hides the texts of a pattern. Equal texts of two rules get different hashes.</summary>
    public static string Write(string pattern, string ruleId)
    {
        if (AddressBlock.LooksLikeBlock(pattern))
        {
            return pattern;
        }

        var salt = Encoding.UTF8.GetBytes(ruleId);
        return Texts().Replace(pattern, escaped =>
        {
            var text = GlobParser.Parse(escaped.Value, isPath: false).Literal;
            return string.Create(CultureInfo.InvariantCulture, $"{text.Length}.{SumOf(text)}.{HashOf(text, salt)}");
        });
    }

    public bool IsMatch(string value)
    {
        if (_network is not null)
        {
            return _network.IsMatch(value);
        }

        if (!_written.Contains('*', StringComparison.Ordinal))
        {
            return _texts is [var whole] && whole.Length == value.Length && Find(whole, value) is not null;
        }

        var found = new Queue<string>();
        foreach (var hashed in _texts)
        {
            if (Find(hashed, value) is not { } text)
            {
                return false;
            }

            found.Enqueue(text);
        }

        var pattern = Hashes().Replace(_written, _ => Escape(found.Dequeue()));
        return Pattern.Parse(pattern, hasSegments: _hasSegments).IsMatch(value);
    }

    // The slash of "**/" stays, because a matching value may lack it.
    [GeneratedRegex(@"(?!(?<=\*\*)/)(?:\\.|[^*])+", RegexOptions.Singleline)]
    private static partial Regex Texts();

    [GeneratedRegex(@"([0-9]{1,4})\.([0-9]{1,3})\.([0-9A-F]+)")]
    private static partial Regex Hashes();

    private static string Escape(string text) =>
        text.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("*", @"\*", StringComparison.Ordinal);

    private static string HashOf(ReadOnlySpan<char> text, byte[] salt) =>
        Convert.ToHexString(HMACSHA256.HashData(salt, MemoryMarshal.AsBytes(text)), 0, HashBytes);

    private static byte SumOf(ReadOnlySpan<char> text)
    {
        var sum = 0;
        foreach (var character in text)
        {
            sum += character;
        }

        return unchecked((byte)sum);
    }

    /// <summary>Returns the part of a value that has a hash; null if there is none.</summary>
    private string? Find(HashedText hashed, string value)
    {
        var sum = 0;
        for (var end = 1; end <= value.Length; end++)
        {
            var start = end - hashed.Length;
            sum += value[end - 1] - (start > 0 ? value[start - 1] : 0);
            if (start >= 0 && unchecked((byte)sum) == hashed.Sum && HashOf(value.AsSpan(start..end), _salt) == hashed.Hash)
            {
                return value[start..end];
            }
        }

        return null;
    }

    /// <param name="Length">The number of characters.</param>
    /// <param name="Sum">The last byte of their sum, which spares the hash at most places of a value.</param>
    /// <param name="Hash">The hash.</param>
    private readonly record struct HashedText(int Length, int Sum, string Hash)
    {
        public static HashedText Of(Match written) =>
            new(NumberOf(written.Groups[1]), NumberOf(written.Groups[2]), written.Groups[3].Value);

        private static int NumberOf(Group digits) => int.Parse(digits.ValueSpan, CultureInfo.InvariantCulture);
    }
}
