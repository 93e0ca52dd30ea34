using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Throttle.AspNetCore.Endpoints;
using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.AspNetCore.Requests;

/// <summary>Compares the application's endpoints with the rules that this process has, at the start and after each edit.</summary>
internal sealed class CoverageCheck(
    IServiceProvider services, IOptions<ThrottleMiddlewareOptions> options, RegisteredParts parts, SetupLog log)
{
    private RuleSet? _checked;
    private RuleSet? _checkedRoutes;

    private IReadOnlyList<Endpoint> Endpoints => services.GetService<EndpointDataSource>()?.Endpoints ?? [];

    /// <summary>Checks rules once. It is fast enough for each request.</summary>
    public void Run(RuleSet rules)
    {
        if (!ReferenceEquals(_checked, rules))
        {
            Check(rules);
        }
    }

    /// <summary>Checks the routes of rules, once a request shows that the application's code does not replace that attribute.</summary>
    public void RunForRoutes(RuleSet rules, HttpContext context, in Attributes attributes)
    {
        if (ReferenceEquals(_checkedRoutes, rules) || !options.Value.HasAttributeCode)
        {
            return;
        }

        if (EndpointForm.Of(context.GetEndpoint())?.Pattern is { } route && route == attributes.Find(AttributeNames.Route))
        {
            _checkedRoutes = rules;
            WarnOf(FindDeadRoutes(rules));
        }
    }

    private void Check(RuleSet rules)
    {
        var earlier = Interlocked.Exchange(ref _checked, rules);
        if (!parts.HasMiddleware || earlier?.Rules.SequenceEqual(rules.Rules) == true)
        {
            return;
        }

        var coverage = new RuleCoverage(EndpointOutlines.Of(Endpoints, options.Value));
        WarnOf(coverage.FindPartial(rules));
        WarnOf(options.Value.HasAttributeCode ? [] : FindDeadRoutes(rules));
        WarnOf(MisspelledValues.Find(rules, Endpoints, options.Value));
        WarnOf(EarlyBranches.Find(rules, options.Value.EarlyBranches));
    }

    /// <summary>The rules of a cluster may name the routes of other applications.</summary>
    private IEnumerable<string> FindDeadRoutes(RuleSet rules)
    {
        var ownsRules = parts.HasMiddleware && services.GetService<IThrottle>() is { AnswersAtOnce: true };
        return ownsRules ? DeadRoutes.Find(rules, Endpoints, options.Value) : [];
    }

    private void WarnOf(IEnumerable<string> warnings)
    {
        foreach (var warning in warnings)
        {
            log.Warn(warning);
        }
    }
}
