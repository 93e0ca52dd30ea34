using System.Globalization;
using System.Text;
using Throttle.Core.Rules.Patterns;

namespace Throttle.Core.Rules;

/// <summary>
/// One attribute of a rule's key, and how its value is converted: <c>user</c>, <c>ip/64</c>, <c>ip/24,56</c>, <c>user|trim|lower</c>,
/// <c>x-api-key|hash</c>.
/// </summary>
/// <remarks>
/// <list type="bullet">
/// <item><c>/64</c> uses the block that contains the address. A number up to 32 is a prefix length for IPv4, a larger one for IPv6. Two
/// numbers are one of each, IPv4 first. An address of the other version stays whole, and a text that is not an address stays as it
/// is.</item> <item><c>|trim</c> removes blanks at both ends, and <c>|lower</c> converts to lower case. Trimming comes first, and the case
/// after the block.</item>
/// <item><c>|hash</c> comes last. It drops a leading <c>Bearer</c>, and uses <c>sha256:</c> and the first 32 hexadecimal digits of the
/// SHA-256 hash of the rest in UTF-8. The scheme <c>Basic</c> counts in any case. An empty value stays empty.</item>
/// <item>An attribute that holds an address (<see cref="AddressText.IsAddressAttribute"/>) is always used in canonical
/// form.</item> <item>A backslash removes the special meaning of the next character, for names that contain <c>/</c>, <c>|</c>, <c>,</c> or
/// <c>\</c>.</item>
/// </list>
/// A part that cannot be read is a fault of its rule, and causes no exception here. Equal parts make equal keys.
/// </remarks>
public sealed class KeyPart : IEquatable<KeyPart>
{
    /// <summary>Stands for a piece of a secret in a pattern that can never match.</summary>
    internal const string HiddenPiece = "…";

    private const string Special = "/|,\\";

    private readonly int? _v4;
    private readonly int? _v6;
    private readonly bool _isAddress;
    private readonly bool _trims;
    private readonly bool _lowers;
    private readonly string _text;

    /// <summary>Reads a part as written in a rule file.</summary>
    public KeyPart(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        var name = new StringBuilder();
        var end = ReadName(text, name, out var hasComma);
        Attribute = name.ToString();
        var words = text[end..].Split('|');
        Fault = ReadBlock(words[0], out _v4, out _v6);
        Fault ??= hasComma
            ? $"holds a comma; write a list such as [{string.Join(", ", Attribute.Split(',', StringSplitOptions.TrimEntries))}], or \\, for a comma"
            : null;
        foreach (var word in words.AsSpan(1))
        {
            _trims |= word is "trim";
            _lowers |= word is "lower";
            Hashes |= word is "hash";
            Fault ??= word is "trim" or "lower" or "hash" ? null : $"has '{ShownText.Of(word)}' after a bar; use trim, lower or hash";
        }

        _isAddress = _v4 is not null || _v6 is not null || AddressText.IsAddressAttribute(Attribute);
        IsPlain = !_isAddress && !_trims && !_lowers && !Hashes;
        _text = Fault is null ? Write() : text;
    }

    /// <summary>The name of the attribute.</summary>
    public string Attribute { get; }

    /// <summary>Whether values are used unchanged.</summary>
    public bool IsPlain { get; }

    /// <summary>The fault, as the second half of a sentence, or null.</summary>
    internal string? Fault { get; }

    /// <summary>Whether the key has the hash of the value.</summary>
    internal bool Hashes { get; }

    /// <summary>Whether the part uses a block of addresses.</summary>
    internal bool TakesBlock => _v4 is not null || _v6 is not null;

    private bool TakesNetwork => _v4 < 32 || _v6 < 128;

    /// <summary>Reads a part as written in a rule file.</summary>
    public static implicit operator KeyPart(string text) => new(text);

    /// <summary>Reads a part as written in a rule file.</summary>
    public static KeyPart FromString(string text) => new(text);

    /// <summary>Creates a part for an attribute with this exact name, whose values are used unchanged.</summary>
    public static KeyPart ForAttribute(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return new(Escape(name));
    }

    /// <summary>
    /// Returns a value as it appears in the key. Normalizing twice changes nothing, so a bucket is found by its key and by any spelling of
    /// it. Nothing is allocated when the value is already normalized.
    /// </summary>
    /// <remarks>
    /// Under <c>|hash</c>, a value that has the form of a hash is kept. So do not pass a value that a client has chosen, because the
    /// client could send another one's hash. <see cref="RuleExtensions.KeyOf"/> hashes every value.
    /// </remarks>
    public string Normalize(string value)
    {
        ArgumentNullException.ThrowIfNull(value);
        if (IsPlain)
        {
            return value;
        }

        value = Respell(value);
        return Hashes ? KeyHash.Normalize(value) : value;
    }

    /// <summary>Returns the part as written in a rule file.</summary>
    public override string ToString() => _text;

    /// <inheritdoc/>
    public bool Equals(KeyPart? other) => other is not null && string.Equals(_text, other._text, StringComparison.Ordinal);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as KeyPart);

    /// <inheritdoc/>
    public override int GetHashCode() => string.GetHashCode(_text, StringComparison.Ordinal);

    /// <summary>Returns the value of a request's attribute as it appears in the key.</summary>
    /// <remarks>It hashes a hash again. Otherwise a reader of a list could spend a customer's quota by sending the listed key.</remarks>
    internal string ConvertAttribute(string value)
    {
        if (IsPlain)
        {
            return value;
        }

        value = Respell(value);
        return Hashes ? KeyHash.Of(AuthScheme.WithoutBearer(value)) : value;
    }

    /// <summary>Whether a star beside this piece would stand for a part of a hashed value.</summary>
    internal bool IsCutBy(string piece) => Hashes && piece.Length > 0 && !KeyHash.IsHash(piece);

    /// <summary>Returns the start or the end of a value as it appears in the key.</summary>
    internal string NormalizePiece(string piece, bool isStart)
    {
        piece = !_trims ? piece : isStart ? piece.TrimStart() : piece.TrimEnd();
        if (Hashes)
        {
            return IsCutBy(piece) ? HiddenPiece : piece;
        }

        if (!_isAddress || !piece.Contains(':', StringComparison.Ordinal) || !piece.All(c => char.IsAsciiHexDigit(c) || c is ':' or '/'))
        {
            return _lowers ? piece.ToLowerInvariant() : piece;
        }

        // The groups of an IPv6 address have no leading zeros. The first group of an end may lack its first digits.
        return string.Join(':', piece.ToLowerInvariant().Split(':')
            .Select((group, i) => group.Length == 0 || (i == 0 && !isStart) ? group : group.TrimStart('0').PadLeft(1, '0')));
    }

    /// <summary>Explains why no address gives this normalized value, if the value is a block of addresses; otherwise null.</summary>
    internal string? ObstacleFor(string value)
    {
        if (!_isAddress || !AddressBlock.LooksLikeBlock(value))
        {
            return null;
        }

        var first = value[..value.IndexOf('/', StringComparison.Ordinal)];
        var made = Normalize(first);
        if (made == value)
        {
            return null;
        }

        return TakesNetwork && AddressBlock.TryParseAddress(first, out var address) && (address.IsLocalNat64 || address.Untranslated() != address)
            ? $"the key part {this} gives each client behind NAT64, SIIT or Teredo its own key; use a client's address, or a rule that matches {value}"
            : $"the key part {this} never makes the block {value}; use a key such as {made}, a pattern, or a rule that matches the block";
    }

    private static string Escape(string name)
    {
        if (!name.AsSpan().ContainsAny(Special))
        {
            return name;
        }

        return string.Concat(name.Select(c => Special.Contains(c, StringComparison.Ordinal) ? $"\\{c}" : c.ToString()));
    }

    /// <summary>Reads the name up to the first special character, and returns the position of that character.</summary>
    private static int ReadName(string text, StringBuilder name, out bool hasComma)
    {
        var i = 0;
        hasComma = false;
        while (i < text.Length && text[i] is not ('/' or '|'))
        {
            hasComma |= text[i] == ',';
            i += text[i] == '\\' && i + 1 < text.Length ? 1 : 0;
            name.Append(text[i++]);
        }

        return i;
    }

    /// <summary>Reads the text between the name and the first bar: nothing, or a slash and one or two prefix lengths.</summary>
    private static string? ReadBlock(string text, out int? v4, out int? v6)
    {
        (v4, v6) = (null, null);
        if (text.Length == 0)
        {
            return null;
        }

        var numbers = text[1..].Split(',');
        if (numbers.Length <= 2
            && TryRead(numbers[0], out var first)
            && (numbers.Length == 1 || (first <= 32 && TryRead(numbers[1], out _))))
        {
            v4 = first <= 32 ? first : null;
            v6 = first > 32 ? first : numbers.Length == 2 ? int.Parse(numbers[1], CultureInfo.InvariantCulture) : null;
            return null;
        }

        return $"has '{ShownText.Of(text[1..])}' after a slash; use a prefix length, 1 to 32 for IPv4 and 33 to 128 for IPv6, "
            + "or both such as 24,64; where the slash is part of the attribute's name write \\/";
    }

    private static bool TryRead(string text, out int length) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out length) && length is >= 1 and <= 128 && text[0] != '0';

    /// <summary>Applies every conversion but the hash.</summary>
    private string Respell(string value)
    {
        value = _trims ? value.Trim() : value;
        value = Hashes ? AuthScheme.Respell(value) : value;
        value = _isAddress ? NormalizeAddress(value) : value;
        return _lowers ? value.ToLowerInvariant() : value;
    }

    private string NormalizeAddress(string value)
    {
        if (!TakesBlock)
        {
            return AddressText.Canonicalize(value);
        }

        var slash = value.IndexOf('/', StringComparison.Ordinal);
        if (!AddressBlock.TryParseAddress(slash < 0 ? value : value.AsSpan(0, slash), out var address))
        {
            return value;
        }

        // The network of a translated address is that of the gateway, which all its clients share. Whole addresses are apart already.
        var findsClient = slash < 0 && TakesNetwork;
        address = findsClient ? address.Untranslated() : address;

        // A value is only treated as a finished block if it has the length that this key uses.
        var length = address.IsV4 ? _v4 ?? 32 : findsClient && address.IsLocalNat64 ? 128 : _v6 ?? 128;
        if (slash >= 0 && (length == address.PrefixLength || !value.AsSpan(slash + 1).SequenceEqual(length.ToString(CultureInfo.InvariantCulture))))
        {
            return value;
        }

        return address.Widen(length).Spell(value);
    }

    private string Write()
    {
        var text = new StringBuilder(Escape(Attribute));
        if (TakesBlock)
        {
            text.Append('/').AppendJoin(',', new[] { _v4, _v6 }.Where(length => length is not null));
        }

        return text.Append(_trims ? "|trim" : "").Append(_lowers ? "|lower" : "").Append(Hashes ? "|hash" : "").ToString();
    }
}
