using Microsoft.AspNetCore.Http;
using Throttle.Core.Rules;

namespace Throttle.AspNetCore.Requests;

/// <summary>
/// The headers that access logs have. A replay knows them without a setting, so a live request has them if a rule reads them.
/// </summary>
internal static class LoggedHeaders
{
    public const string UserAgent = "user-agent";
    public const string Referer = "referer";

    /// <summary>The name that logs have for the user agent.</summary>
    public const string Agent = "agent";

    /// <summary>Returns the names of the attributes that requests get for these rules.</summary>
    public static IEnumerable<string> NamesFor(RuleSet rules) => HasAgent(rules) ? [UserAgent, Referer, Agent] : [UserAgent, Referer];

    /// <summary>Adds them behind the other attributes, so that those of the application come first.</summary>
    public static void Add(List<(string Name, string Value)> all, IHeaderDictionary headers, RuleSet rules)
    {
        if (rules.ReadAttributes.Contains(UserAgent))
        {
            RequestAttributes.AddHeader(all, headers, UserAgent, UserAgent);
        }

        if (rules.ReadAttributes.Contains(Referer))
        {
            RequestAttributes.AddHeader(all, headers, Referer, Referer);
        }

        if (HasAgent(rules))
        {
            RequestAttributes.AddHeader(all, headers, UserAgent, Agent);
        }
    }

    /// <summary>A mere key of this name may be meant for an attribute of the application, such as the id of an agent.</summary>
    private static bool HasAgent(RuleSet rules) => rules.Tested.HasPatternsFor(Agent);
}
