namespace Throttle.Core.Rules;

/// <summary>What to do when a bucket cannot answer, for example because there is no room for it or storage is unreachable.</summary>
public enum OnError
{
    /// <summary>Allow the request, and report the error.</summary>
    Allow,

    /// <summary>Refuse the request, and report the error.</summary>
    Deny,

    /// <summary>
    /// Count the same limit in the memory of the calling process; see <see cref="Decision.IsLocal"/>. A key then gets at most one more
    /// limit in each process. Only a rule can have this value.
    /// </summary>
    Local,
}
