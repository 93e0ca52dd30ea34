using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Throttle.AspNetCore.Regions;
using Throttle.Core.Regions;
using Throttle.Server.Http;

namespace Throttle.Server.Regions;

/// <summary><c>POST /v1/regions</c>: receives the permits that another region has granted.</summary>
internal sealed class RegionEndpoint(IRegionInbox inbox, RegionMeter meter)
{
    public const string Path = PeerSettings.Path;

    /// <summary>Reports the permits that another region has granted</summary>
    /// <remarks>
    /// For peers, with the peer token. The endpoint exists only on a node with peers. The answer tells the sender where to continue.
    /// </remarks>
    public async Task<Ok<RegionAnswer>> TakeAsync(Body<RegionPage> body, CancellationToken cancellationToken)
    {
        var (answer, problem) = await new PageReceiver(inbox, meter, ApiLimits.MaxKeyBytes).TakeAsync(body.Value, cancellationToken).ConfigureAwait(false);
        return TypedResults.Ok(answer ?? throw new ApiProblemException(problem!));
    }
}
