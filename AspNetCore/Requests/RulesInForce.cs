using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Hosting.Configuration;

namespace Throttle.AspNetCore.Requests;

/// <summary>Finds the rules by which the application's throttle decides.</summary>
internal static class RulesInForce
{
    /// <summary>
    /// Returns their source; null if this process does not have it. Beside a remote throttle, the rules of <c>AddThrottle</c> are not in force.
    /// </summary>
    public static IRules? SourceOf(IServiceProvider services) => services.GetService<IThrottle>() switch
    {
        LocalThrottle local => local.Rules,
        { } throttle when services.GetService<IRules>() is { } rules && (throttle.AnswersAtOnce || rules is not (LocalRules or ConfiguredRules)) => rules,
        _ => null,
    };

    /// <summary>Returns the present rules; null if they are not known.</summary>
    public static RuleSet? Of(IServiceProvider services)
    {
        try
        {
            return SourceOf(services)?.Current;
        }
        catch (InvalidOperationException)
        {
            // A cluster's rules have not come yet.
            return null;
        }
    }
}
