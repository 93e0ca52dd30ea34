namespace Throttle.Core.Rules;

/// <summary>
/// Spelling differences that an application may or may not ignore. Unlike <see cref="IgnoredSpelling"/>, they change no value.
/// </summary>
/// <remarks>
/// A rule applies if it would apply with any combination of them. So an exemption must hold with each. gRPC sends the numbers.
/// </remarks>
[Flags]
internal enum OtherSpellings : byte
{
    None = 0,

    /// <summary>The case of a path.</summary>
    PathCase = 1,

    /// <summary>A slash at the end of a path.</summary>
    LastSlash = 2,

    /// <summary>The rest of a path's segment from a semicolon on, which a servlet container drops.</summary>
    Parameters = 4,

    /// <summary>
    /// A prefix that all paths of the application may have. The first alias is the path with it, and the second is the path without it.
    /// </summary>
    FixedBase = 8,

    /// <summary>The differences between a value and its <see cref="Attributes.Aliases"/>.</summary>
    Aliases = 16,

    /// <summary>An attribute of any name has an alias that keys take, such as the first line of a header.</summary>
    AliasesInKeys = 32,

    /// <summary>A prefix of the path that a header has set, perhaps that of the client. The last alias is the path without it.</summary>
    ClaimedBase = 64,

    /// <summary>The differences in a path that some backends ignore, and others do not.</summary>
    OfPaths = PathCase | LastSlash | Parameters,

    /// <summary>The differences that any backend may ignore.</summary>
    All = OfPaths | Aliases,
}
