using Throttle.Core;

namespace Throttle.Server.Http;

/// <summary>One request for permits, alone or in a batch.</summary>
/// <param name="Request">The request; empty if it is faulty.</param>
/// <param name="IsPeek">Whether to only look at the buckets and take no permits.</param>
/// <param name="Problem">The fault of the request; null if it is valid.</param>
internal readonly record struct BatchItem(ThrottleRequest Request, bool IsPeek, ApiProblem? Problem);
