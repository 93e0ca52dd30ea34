namespace Throttle.Core.Rules.Patterns;

/// <summary>The parts of a glob.</summary>
internal enum GlobPartKind
{
    /// <summary>One literal character.</summary>
    Literal,

    /// <summary>One character that is no slash.</summary>
    AnyCharacter,

    /// <summary>Any text without a slash, even none.</summary>
    AnySegment,

    /// <summary>Any text, even none.</summary>
    AnyText,

    /// <summary>Nothing, or any text that ends in a slash.</summary>
    AnyFolders,
}
