using Microsoft.AspNetCore.Http;
using Throttle.AspNetCore.Endpoints;
using Throttle.AspNetCore.Pipelines;
using Throttle.Core;
using Throttle.Core.Engine;
using Throttle.Core.Rules;
using Throttle.Core.Rules.Matching;

namespace Throttle.AspNetCore.Requests;

/// <summary>Names the rules that would rely on a base from <c>X-Forwarded-Prefix</c>, which the application does not trust.</summary>
internal sealed class ForwardedPrefixCheck(IServiceProvider services, SetupLog log, TimeProvider? time = null)
{
    private const string Fix = "because a client can send that header. If your proxy replaces or removes it in every request, "
        + "set options.TrustsForwardedPrefix";

    private readonly RequestSample _sample = new();
    private string? _firstBase;

    private KeyOverrides? Overrides => field ??= RulesInForce.SourceOf(services)?.Overrides;

    /// <param name="context">A request with a <see cref="ClaimedBase"/>.</param>
    /// <param name="attributes">Its attributes.</param>
    /// <param name="rules">The rules in force; null if this process does not know them.</param>
    public void Run(HttpContext context, in Attributes attributes, RuleSet? rules)
    {
        if (rules?.ReadAttributes.Contains(AttributeNames.Path) == false || !_sample.Includes(rules))
        {
            return;
        }

        log.Inform($"A rule uses the base from X-Forwarded-Prefix only if its pattern needs that base, {Fix}");
        if (rules is null)
        {
            return;
        }

        if (rules.IsExemptByClaimedBase(attributes))
        {
            log.Warn($"An exemption for all paths behind the base from X-Forwarded-Prefix does not hold, {Fix}");
        }

        var claimed = context.Request.PathBase.Value![..ClaimedBase.LengthOf(context.Request)];
        var hasOtherBase = (Interlocked.CompareExchange(ref _firstBase, claimed, null) ?? claimed) != claimed;
        var now = (time ?? TimeProvider.System).GetUtcNow().UtcTicks;
        foreach (var index in rules.MatchAll(attributes))
        {
            var id = rules.Rules[index].Id;
            if (Overrides is { } overrides && ClaimedOverrides.HasAny(overrides, rules, index, attributes, now))
            {
                log.Warn($"An override of the rule '{id}' for all paths behind the base from X-Forwarded-Prefix does not hold, {Fix}");
            }

            if (hasOtherBase && FindMisplacedParameter(context, attributes, rules, index) is { } name)
            {
                log.Warn($"The rule '{id}' takes {{{name}}} from the path behind the base from X-Forwarded-Prefix, {Fix}");
            }
        }
    }

    /// <summary>Returns a name in braces that would be in the base, and that takes no value of the endpoint's route instead.</summary>
    private static string? FindMisplacedParameter(HttpContext context, Attributes attributes, RuleSet rules, int index)
    {
        var seen = rules.AttributesFor(index, attributes);
        var withBase = rules.AttributesFor(index, attributes.WithSpellings(OtherSpellings.None));
        var values = EndpointForm.Of(context.GetEndpoint())?.FreeValuesOf(context.Request).ToList() ?? [];
        var rule = rules.Rules[index];
        return RuleView.ParametersOf(rule.Match).Intersect(RuleNames.ReadBy(rule), StringComparer.Ordinal).FirstOrDefault(IsMisplaced);

        bool IsMisplaced(string name) =>
            seen.Find(name) is { } value
            && withBase.Find(name) is { } ofBase
            && !value.Equals(ofBase, StringComparison.OrdinalIgnoreCase)
            && !values.Contains(value);
    }
}
