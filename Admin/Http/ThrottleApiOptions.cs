namespace Throttle.Server.Http;

/// <summary>Optional inputs of the HTTP front, beside <c>IThrottle</c> and <c>IRules</c>.</summary>
public sealed class ThrottleApiOptions
{
    /// <summary>
    /// The token that edits and resets must carry as <c>Authorization: Bearer …</c>. If it is null, they need no token, but must come from
    /// a loopback address, under a loopback host name, and not from a page of another site. The token can be replaced while the node runs.
    /// </summary>
    /// <exception cref="ArgumentException">The token is empty.</exception>
    public string? AdminToken
    {
        get;
        set => field = value is "" ? throw new ArgumentException("AdminToken is empty; use a token, or null if edits need none.", nameof(value)) : value;
    }

    /// <summary>Whether a caller needs a token to take permits. By default, everybody who reaches the server may take them.</summary>
    public bool AskNeedsToken { get; set; }

    /// <summary>
    /// The clock of the buckets; the machine's clock by default. This is separate from the host's <c>TimeProvider</c>, because a virtual
    /// clock that stands still would also stop all other timers of the host.
    /// </summary>
    public TimeProvider Clock { get; set; } = TimeProvider.System;

    /// <summary>The clock of the wait for other nodes. Only tests replace it.</summary>
    internal TimeProvider RealTime { get; init; } = TimeProvider.System;

    /// <summary>Returns the fault of the current rule file. The function may be null; it returns null while the file is valid.</summary>
    public Func<Exception?>? RuleFileError { get; set; }

    /// <summary>Returns a problem that an operator must solve while the server still answers, as one sentence. The function may be null; it returns null for none.</summary>
    public Func<string?>? Warning { get; set; }

    /// <summary>
    /// Returns the path of a copy of the old rule file if the last edit could not keep its comments; otherwise null. The function may be null.
    /// </summary>
    public Func<string?>? RuleFileKept { get; set; }
}
