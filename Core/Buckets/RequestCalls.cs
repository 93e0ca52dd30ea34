namespace Throttle.Core.Buckets;

/// <summary>
/// The calls that were granted one request, by their numbers; see <see cref="RequestNote.Call"/>. A call that fails or is refused withdraws only
/// itself, and the permits come back when no call is left. So a repeat cannot end what an earlier call was allowed.
/// </summary>
/// <param name="Latest">The latest call that the bucket has seen of the process that made the first one.</param>
/// <param name="Holding">The calls; null for only <paramref name="Latest"/>, and empty if they are not known. Never changed in place.</param>
internal readonly record struct RequestCalls(long Latest, long[]? Holding = null)
{
    /// <summary>The most calls that are told apart. A request with more keeps its permits until it is settled.</summary>
    public const int MaxKnown = 8;

    /// <summary>Whether no withdrawal can end the request, because some of its calls are not known.</summary>
    public bool AreUnknown => Holding is [];

    public long[] All => Holding ?? [Latest];

    public bool Contains(long call) => Holding?.Contains(call) ?? call == Latest;

    /// <summary>Whether the bucket has seen this call, or a later one of the same process.</summary>
    public bool IsPast(long call) => RequestNote.IsSameOrAfter(Latest, call);

    /// <summary>Adds a call that has repeated the request.</summary>
    public RequestCalls With(long call) => new(LatestWith(call), AreUnknown || All.Length == MaxKnown ? [] : [.. All, call]);

    /// <summary>Removes a call, whose message may also be still on its way.</summary>
    /// <returns>Null if no call is left.</returns>
    public RequestCalls? Without(long call) => All is [var only] && only == call ? null : new(LatestWith(call), Array.FindAll(All, other => other != call));

    /// <summary>Returns the calls of a request that has ended. Messages of this call and of earlier ones then take nothing.</summary>
    public RequestCalls EndedBy(long call) => new(LatestWith(call));

    private long LatestWith(long call) => RequestNote.IsSameOrAfter(call, Latest) ? call : Latest;
}
