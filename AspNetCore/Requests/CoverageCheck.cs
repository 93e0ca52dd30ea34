using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.AspNetCore.Requests;

/// <summary>Compares the application's endpoints with the rules that this process has, at the start and after each edit.</summary>
internal sealed class CoverageCheck(
    IServiceProvider services, IOptions<ThrottleMiddlewareOptions> options, RegisteredParts parts, SetupLog log)
{
    private RuleSet? _checked;

    /// <summary>Checks rules once. It is fast enough for each request.</summary>
    public void Run(RuleSet rules)
    {
        if (!ReferenceEquals(_checked, rules))
        {
            Check(rules);
        }
    }

    private void Check(RuleSet rules)
    {
        var earlier = Interlocked.Exchange(ref _checked, rules);
        if (!parts.HasMiddleware || earlier?.Rules.SequenceEqual(rules.Rules) == true)
        {
            return;
        }

        var endpoints = services.GetService<EndpointDataSource>()?.Endpoints ?? [];
        var coverage = new RuleCoverage(EndpointOutlines.Of(endpoints, options.Value));

        // The rules of a cluster may name the routes of other applications.
        var ownsRules = services.GetService<IThrottle>() is { AnswersAtOnce: true };
        var deadRoutes = ownsRules ? DeadRoutes.Find(rules, endpoints, options.Value) : [];
        var early = EarlyBranches.Find(rules, options.Value.EarlyBranches);
        foreach (var warning in coverage.FindPartial(rules).Concat(deadRoutes).Concat(early))
        {
            log.Warn(warning);
        }
    }
}
