namespace Throttle.Core;

/// <summary>A throttle whose server may ask for a token. With the scope <c>ask</c>, it takes back only the permits of a request with an id.</summary>
internal interface IRemoteThrottle
{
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
}
