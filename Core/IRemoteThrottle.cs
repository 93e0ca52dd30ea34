using Throttle.Core.Outlines;

namespace Throttle.Core;

/// <summary>A throttle whose server may ask for a token. With the scope <c>ask</c>, it takes back only the permits of a request with an id.</summary>
internal interface IRemoteThrottle
{
    /// <summary>Completes when the client next learns that the server's rules may have changed.</summary>
    Task NextRuleChange { get; }

    /// <summary>Whether the buckets of a throttle, which may be decorated, are in such a server.</summary>
    static bool IsRemote(IThrottle throttle) => Decorators.Find<IRemoteThrottle>(throttle) is not null;

    /// <summary>Gives a request an id if its permits could not come back without one.</summary>
    static ThrottleRequest Returnable(IThrottle throttle, in ThrottleRequest request)
    {
        if (request.Id is not null || !IsRemote(throttle))
        {
            return request;
        }

        // The id must outlast the wait.
        var isLong = request.MaxWait > RequestId.DefaultLifetime / 2;
        return request with { Id = new($"{Guid.NewGuid()}") { Lifetime = isLong ? RequestId.MaxLifetime : RequestId.DefaultLifetime } };
    }

    /// <summary>Lets the server compare the endpoints of an application with its rules. A server of 0.4.0 finds nothing.</summary>
    /// <returns>Null if the server did not answer within the client's time-out.</returns>
    /// <exception cref="ArgumentException">The outline is too large.</exception>
    /// <exception cref="UnauthorizedAccessException">The token lacks the scope, or a rule that a page names.</exception>
    Task<OutlineFindings?> CompareAsync(ApplicationOutline outline, CancellationToken cancellationToken);
}
