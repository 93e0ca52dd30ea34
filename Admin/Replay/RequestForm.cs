using Throttle.AspNetCore.Requests;
using Throttle.Core.Rules;

namespace Throttle.Server.Replay;

/// <summary>How the recorded application reads paths, as forward auth is told it.</summary>
public sealed record RequestForm
{
    /// <summary>How it reads <c>%2F</c> in a path.</summary>
    public EncodedSlash EncodedSlash { get; init; }

    /// <summary>The differences in spelling that it ignores.</summary>
    public IgnoredSpelling Ignored { get; init; } = IgnoredSpelling.Names;

    /// <summary>The differences in spelling that it may or may not ignore.</summary>
    internal OtherSpellings Spellings { get; init; } = OtherSpellings.All;

    /// <summary>The proxies in front of it; null if the user has not named them.</summary>
    public TrustedProxies? Proxies { get; init; }
}
