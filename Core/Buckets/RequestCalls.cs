namespace Throttle.Core.Buckets;

/// <summary>The calls that were granted one request, by their numbers; see <see cref="RequestNote.Call"/>.</summary>
/// <param name="Latest">The latest call that the bucket has seen of the process that made the first one.</param>
/// <param name="IsShared">Whether another call has repeated the request, so that the first call must not withdraw it.</param>
internal readonly record struct RequestCalls(long Latest, bool IsShared = false)
{
    /// <summary>Whether the bucket has seen this call, or a later one of the same process.</summary>
    public bool IsPast(long call) => RequestNote.IsSameOrAfter(Latest, call);

    /// <summary>Returns the calls of a request that has ended. Messages of this call and of earlier ones then take nothing.</summary>
    public RequestCalls EndedBy(long call) => new(RequestNote.IsSameOrAfter(call, Latest) ? call : Latest);
}
