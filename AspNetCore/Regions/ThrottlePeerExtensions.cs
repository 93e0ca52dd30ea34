using System.Diagnostics.Metrics;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Throttle.AspNetCore.Regions;
using Throttle.AspNetCore.Requests;
using Throttle.Core.Limiters;
using Throttle.Core.Regions;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Shares the buckets of rules with <c>across-regions</c> with other applications or Throttle servers.</summary>
public static class ThrottlePeerExtensions
{
    /// <summary>Reports the permits granted here to the peers. Also call <see cref="MapThrottlePeers"/>, and <c>AddThrottleRegion</c> in a silo.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="region">A name that no peer has: 1 to 100 of the characters <c>[a-z0-9-]</c>. The silos of a cluster share one.</param>
    /// <param name="token">The secret of all regions: 1 to 1,000 visible ASCII characters.</param>
    /// <param name="peers">The addresses of all other regions, 1 to 100. They need https, except on loopback.</param>
    /// <exception cref="ArgumentException">An argument is invalid. The message lists all faults.</exception>
    public static IServiceCollection AddThrottlePeers(this IServiceCollection services, string region, string token, params IReadOnlyList<string> peers)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(peers);
        string?[] faults =
        [
            RegionLimits.RegionFault(region),
            token is { Length: > 0 and <= 1_000 } && !token.AsSpan().ContainsAnyExceptInRange('!', '~') ? null : "the token needs 1 to 1,000 visible ASCII characters",
            peers.Count is > 0 and <= RegionLimits.MaxRegions ? null : $"there are {peers.Count} peers; use 1 to {RegionLimits.MaxRegions}",
            .. peers.Where(peer => PeerSettings.EndpointOf(peer) is not { } endpoint || PeerSettings.IsExposed(endpoint))
                .Select(peer => $"a peer is '{peer}'; use an address such as https://us.example.com"),
        ];
        if (Array.Exists(faults, fault => fault is not null))
        {
            throw new ArgumentException(string.Join(Environment.NewLine, faults.OfType<string>().Select(fault => $"AddThrottlePeers: {fault}.")));
        }

        return services.AddMetrics().AddSingleton(new PeerSettings(region, [.. peers.Select(PeerSettings.EndpointOf).OfType<Uri>().Distinct()], () => token))
            .AddSingleton(provider => new RegionMeter(provider.GetRequiredService<IMeterFactory>()))
            .AddSingleton(_ => new RegionCounts(region, 1 + (BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long))) & (Limits.MaxPermits - 1))))
            .AddSingleton<IPeerExchange, PeerExchange>()
            .AddSingleton<ApplicationRegion>()
            .AddHostedService(provider => provider.GetRequiredService<ApplicationRegion>());
    }

    /// <summary>Maps <c>POST /v1/regions</c> for the reports of the peers. It checks the peer token itself, and no rule limits it.</summary>
    /// <exception cref="InvalidOperationException"><see cref="AddThrottlePeers"/> was not called.</exception>
    public static IEndpointConventionBuilder MapThrottlePeers(this IEndpointRouteBuilder routes)
    {
        ArgumentNullException.ThrowIfNull(routes);
        var region = routes.ServiceProvider.GetService<ApplicationRegion>() ?? throw new InvalidOperationException("There are no peers; call AddThrottlePeers on the application's services.");
        return routes.MapPost(PeerSettings.Path, (RequestDelegate)region.ReceiveAsync).AllowAnonymous().WithMetadata(new DisableThrottleAttribute());
    }
}
