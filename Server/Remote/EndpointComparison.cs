using Grpc.Core;
using Throttle.AspNetCore.Requests;
using Throttle.Core;
using Throttle.Core.Outlines;
using Throttle.Core.Rules;
using Throttle.Server.Access;
using Throttle.Server.Http;
using Wire = Throttle.Remote.Protocol;

namespace Throttle.Server.Remote;

/// <summary>Compares the endpoints of an application with the rules. The answer quotes no pattern of a rule: it may be a secret.</summary>
internal static class EndpointComparison
{
    private const int MaxWarnings = 100;

    public static Wire.CompareEndpointsResponse Answer(ApplicationOutline outline, RuleSet set, ServerCallContext context)
    {
        var response = new Wire.CompareEndpointsResponse();
        response.Skipped.Add(FindSkipped(outline, set, context));
        response.Warnings.Add(FindWarnings(outline, set, context).Take(MaxWarnings));
        return response;
    }

    private static IEnumerable<Wire.SkippedRule> FindSkipped(ApplicationOutline outline, RuleSet set, ServerCallContext context)
    {
        foreach (var page in outline.Pages)
        {
            foreach (var rule in page.Rules)
            {
                context.GetHttpContext().CheckRules(set, new ThrottleRequest([]) { Rule = rule });
                if (PageRules.IsForOtherHandler(set, rule, page.Methods))
                {
                    yield return new() { Page = page.Name, Rule = rule };
                }
            }
        }
    }

    private static IEnumerable<string> FindWarnings(ApplicationOutline outline, RuleSet set, ServerCallContext context)
    {
        var token = (context.GetHttpContext().User.Identity as CallerIdentity)?.Token;
        var coverage = new RuleCoverage(outline);
        foreach (var rule in RuleCoverage.LimitsOf(set))
        {
            context.CancellationToken.ThrowIfCancellationRequested();
            if (token?.Covers(rule.Id) != false && coverage.FindPartial(rule) is { } warning)
            {
                yield return warning;
            }
        }
    }
}
