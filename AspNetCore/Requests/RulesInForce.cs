using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Hosting.Configuration;
using Throttle.Hosting.Engines;

namespace Throttle.AspNetCore.Requests;

/// <summary>Finds the rules by which the application's throttle decides.</summary>
internal sealed class RulesInForce(IServiceProvider application)
{
    private RuleSet? _announced;
    private bool _isSubscribed;
    private volatile bool _isFollowing;

    /// <summary>The present rules; null if they are not known. It is fast enough for each request.</summary>
    public RuleSet? Current => _isFollowing ? Volatile.Read(ref _announced) : Follow();

    /// <summary>
    /// Returns their source; null if this process does not have it. Beside a remote throttle, the rules of <c>AddThrottle</c> are not in force.
    /// </summary>
    public static IRules? SourceOf(IServiceProvider services)
    {
        if (services.GetService<IThrottle>() is not { } throttle)
        {
            return null;
        }

        var ofEngine = EngineInUse.Find<LocalThrottle>(services)?.Rules;
        if (throttle.AnswersAtOnce)
        {
            return ofEngine ?? services.GetService<IRules>();
        }

        var rules = services.GetService<IRules>();
        return rules is null or LocalRules or ConfiguredRules ? ofEngine : rules;
    }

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

    /// <summary>Asking a cluster's rules before they have come would cost each request an exception.</summary>
    private RuleSet? Follow()
    {
        if (!Interlocked.Exchange(ref _isSubscribed, true))
        {
            SourceOf(application)?.Changed += set => Volatile.Write(ref _announced, set);

            // An announcement since then is at least as new.
            Interlocked.CompareExchange(ref _announced, Of(application), null);
            _isFollowing = true;
        }

        return Of(application);
    }
}
