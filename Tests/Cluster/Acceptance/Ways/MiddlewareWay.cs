namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>A request to a web application, whose endpoint is the handler.</summary>
/// <param name="hosts">The hosts.</param>
/// <param name="namesRules">Whether the endpoint names the rules of the row. Otherwise the middleware asks those that match.</param>
internal sealed class MiddlewareWay(TableHosts hosts, bool namesRules) : IWayIn
{
    public async Task CallAsync(Caller caller)
    {
        var application = caller.Waits ? hosts.WaitingApplication : hosts.Application;
        var query = string.Join('&', caller.Attributes.Select(attribute => $"{attribute.Name}={attribute.Value}"));
        using var response = await hosts.Http.GetAsync($"{application.Address}/{PathOf(caller)}?{query}&work={caller.WorkSeconds}");
        _ = response.IsAllowed(hosts);
    }

    private string PathOf(Caller caller)
    {
        if (caller.NamesRule)
        {
            return "first";
        }

        if (!namesRules)
        {
            return "matching";
        }

        var hasSecondRule = hosts.Cluster.Rules.Current.Rules.Any(rule => rule.Id == Row.SecondRule);
        return hasSecondRule ? "both" : "first";
    }
}
