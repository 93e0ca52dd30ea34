namespace Throttle.Core.Rules.Patterns;

/// <summary>A compiled pattern. <see cref="Condition"/> describes the language.</summary>
internal sealed class Pattern
{
    private readonly Glob? _glob;

    private Pattern(PatternKind kind, string literal, Glob? glob = null, AddressBlock block = default, string suffix = "")
    {
        Suffix = suffix;
        Kind = kind;
        Literal = literal;
        _glob = glob;
        Block = block;
    }

    public PatternKind Kind { get; }

    /// <summary>The prefix of every matching value. For the kind exact it is the whole value.</summary>
    public string Literal { get; }

    /// <summary>The suffix of every matching value, for the kinds suffix and glob.</summary>
    public string Suffix { get; }

    /// <summary>A text that every matching value contains, for the kind glob.</summary>
    public string Middle => _glob?.Middle ?? "";

    /// <summary>The address block, for the kind block.</summary>
    public AddressBlock Block { get; }

    /// <summary>Compiles a pattern without faults; see <see cref="Check"/>.</summary>
    /// <param name="text">The pattern.</param>
    /// <param name="isAddress">Whether the values are addresses in canonical form.</param>
    /// <param name="isPath">Whether the values are paths, so that the pattern can have a <see cref="PathParameter"/>.</param>
    /// <param name="hasSegments">Whether a slash in the pattern makes its single stars stop at slashes.</param>
    public static Pattern Parse(string text, bool isAddress = false, bool isPath = false, bool hasSegments = true)
    {
        if (AddressBlock.LooksLikeBlock(text))
        {
            return AddressBlock.TryParseBlock(text, out var block, out var error)
                ? new Pattern(PatternKind.Block, "", block: block)
                : throw new FormatException(error);
        }

        var parts = GlobParser.Parse(text, isPath, hasSegments);
        var literal = parts.Literal;
        if (parts.Tail.Count == 0)
        {
            return new Pattern(PatternKind.Exact, isAddress ? AddressText.Canonicalize(literal) : literal);
        }

        if (parts.Tail is [{ Kind: GlobPartKind.AnyText }])
        {
            return new Pattern(PatternKind.Prefix, literal);
        }

        var glob = new Glob(parts.Tail);
        return literal.Length == 0 && parts.Tail[0].Kind == GlobPartKind.AnyText && glob.Suffix.Length == parts.Tail.Count - 1
            ? new Pattern(PatternKind.Suffix, "", suffix: glob.Suffix)
            : new Pattern(PatternKind.Glob, literal, glob, suffix: glob.Suffix);
    }

    /// <summary>Returns the fault of a pattern, as the second half of a sentence, or null.</summary>
    /// <param name="text">The pattern, not empty.</param>
    /// <param name="isAddress">Whether the values are addresses.</param>
    public static string? Check(string text, bool isAddress = false)
    {
        if (MistakenPattern.FaultOf(text) is { } mistake)
        {
            return mistake;
        }

        if (isAddress && AddressPattern.FaultOf(text) is { } fault)
        {
            return fault;
        }

        if (AddressBlock.LooksLikeBlock(text))
        {
            return AddressBlock.TryParseBlock(text, out _, out var error) ? null : error;
        }

        return AddressPattern.MaskFault(text)
            ?? (GlobParser.EndsInEscape(text) ? "a backslash escapes the character after it, and none follows; write \\\\ for one" : null);
    }

    public bool IsMatch(string value) => Kind switch
    {
        PatternKind.Exact => string.Equals(value, Literal, StringComparison.Ordinal),
        PatternKind.Prefix => value.StartsWith(Literal, StringComparison.Ordinal),
        PatternKind.Suffix => value.EndsWith(Suffix, StringComparison.Ordinal),
        PatternKind.Glob => value.StartsWith(Literal, StringComparison.Ordinal) && _glob!.IsMatch(value.AsSpan(Literal.Length)),
        _ => AddressBlock.TryParseAddress(value, out var address) && Block.Contains(address),
    };
}
