using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Throttle.AspNetCore.Regions;
using Throttle.Server.Hosting;
using Throttle.Server.Http;

namespace Throttle.Server.Regions;

/// <summary>Receives the permits that other regions have granted, and reports those granted here.</summary>
internal sealed class RegionFront : IFront
{
    private readonly RegionOptions _options = new();

    public IReadOnlyList<OptionSection> Options => [new("Regions", _options)];

    public void AddServices(IServiceCollection services)
    {
        HttpJson.AddTo(services, RegionJson.Default);
        if (_options.Name is not null)
        {
            services.AddRegions(_options);
        }
    }

    public void MapEndpoints(IEndpointRouteBuilder routes)
    {
        if (routes.ServiceProvider.GetService<RegionEndpoint>() is { } endpoint)
        {
            routes.MapPost(RegionEndpoint.Path, endpoint.TakeAsync).WithTags("Regions").AsApi("regions").Fails(409, 503)
                .RequireAuthorization(TokenPolicies.Peers);
        }
    }

    public void Describe(Banner banner)
    {
        var shared = banner.Rules.Rules.Count(rule => rule.AcrossRegions);
        if (_options.Name is not null)
        {
            banner.Say(string.Create(
                CultureInfo.InvariantCulture,
                $"Region {_options.Name} shares the buckets of rules with 'across-regions: true' ({shared} now) with {string.Join(' ', _options.Peers)}"));
        }
        else if (shared > 0)
        {
            banner.Say(string.Create(
                CultureInfo.InvariantCulture,
                $"{shared} of the rules have 'across-regions: true', but this server has no peers; set --region, --peers and --peer-token."));
        }
    }
}
