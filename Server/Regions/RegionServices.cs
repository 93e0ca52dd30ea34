using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Throttle.AspNetCore.Regions;
using Throttle.Core.Regions;
using Throttle.Server.Access;
using Throttle.Server.Hosting;
using Throttle.Server.Http;

namespace Throttle.Server.Regions;

/// <summary>Registers the exchange between regions.</summary>
public static class RegionServices
{
    /// <summary>
    /// Adds the endpoint for peers, and an <see cref="IPeerExchange"/> that sends to them. The host itself adds an
    /// <see cref="IRegionInbox"/> for the received counts.
    /// </summary>
    /// <param name="services">The host's services.</param>
    /// <param name="options">The region's name, its peers and their token.</param>
    /// <exception cref="ArgumentException">An option is out of range. The message lists all faults.</exception>
    public static IServiceCollection AddRegions(this IServiceCollection services, RegionOptions options)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(options);
        OptionTable.Require(new("Regions", options));
        services.AddOptions<TokenOptions>(TokenPolicies.Peers).Configure<Callers>((peers, callers) =>
            peers.Check = (given, from) => callers.Check(given, from, token => Callers.Compare(token, options.Token, "peer")));
        services.AddTokenPolicy(TokenPolicies.Peers, peers => (peers.Kind, peers.HaveTokens) = ("peer", () => options.Token is not null));
        return services.AddSingleton(options)
            .AddSingleton(provider => new RegionMeter(provider.GetRequiredService<IMeterFactory>()))
            .AddSingleton(provider => new RegionEndpoint(
                provider.GetRequiredService<IRegionInbox>(), provider.GetRequiredService<RegionMeter>()))
            .AddSingleton<IPeerExchange>(provider => new PeerExchange(
                options.ToSettings(), provider.GetRequiredService<RegionMeter>(), provider.GetRequiredService<ILoggerFactory>()));
    }
}
