namespace Throttle.Server.Http;

/// <summary>The feature of a request whose body is counted as it arrives, because its client has not told its size.</summary>
internal interface IBodyRoom
{
    /// <summary>Counts the bytes that are buffered so far.</summary>
    /// <returns>The refusal if all bodies together are too large; otherwise null.</returns>
    ApiProblem? Reserve(long bytes);
}
