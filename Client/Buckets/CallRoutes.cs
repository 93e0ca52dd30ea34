using Throttle.Core.Rules;

namespace Throttle.Client.Buckets;

/// <summary>Chooses the <see cref="CallRoute"/> for calls of one kind to one silo.</summary>
internal static class CallRoutes
{
    // For fewer calls, single messages are cheaper than a batch, which takes one message more.
    private const int LeastTogether = 4;

    /// <param name="firsts">The first call to each bucket.</param>
    /// <param name="isRemote">Whether the silo is known, and is another process.</param>
    /// <param name="from">The first route that has not been tried.</param>
    public static CallRoute Choose(RemoteCall[] firsts, bool isRemote, CallRoute from = CallRoute.Bypass)
    {
        for (var route = from; ; route++)
        {
            var fits = route switch
            {
                CallRoute.Bypass => isRemote && firsts is [{ Next: null, MayBeImmediate: true }],
                CallRoute.Immediate => isRemote && HasWarm(firsts) && Carries(route, firsts, least: 1),
                CallRoute.Shared => isRemote && MayShare(firsts) && Carries(route, firsts, least: 1),
                CallRoute.Split => GainsBySplit(firsts) && Carries(route, firsts, LeastTogether),
                _ => true,
            };
            if (fits)
            {
                return route;
            }
        }
    }

    /// <summary>Returns the unanswered calls that a route can carry.</summary>
    public static RemoteCall[] CallsOn(CallRoute route, RemoteCall[] firsts) => RemoteCall.OpenOf(firsts, TestOf(route));

    private static Predicate<RemoteCall> TestOf(CallRoute route) => route switch
    {
        CallRoute.Immediate => static ask => ask.MayBeImmediate,
        CallRoute.Shared or CallRoute.Split => static ask => ask.FitsBatch,
        _ => static _ => true,
    };

    private static bool Carries(CallRoute route, RemoteCall[] firsts, int least)
    {
        var fits = TestOf(route);
        foreach (var first in firsts)
        {
            for (var ask = first.FirstOpen; ask is not null && fits(ask); ask = ask.Next?.FirstOpen)
            {
                if (--least == 0)
                {
                    return true;
                }
            }
        }

        return false;
    }

    private static bool HasWarm(RemoteCall[] firsts) => Array.Exists(firsts, static ask => !ask.Bucket.IsCold);

    /// <summary>A single call to a stored bucket travels alone, so that it does not wait for the storage of another one.</summary>
    private static bool MayShare(RemoteCall[] firsts) => firsts switch
    {
        [var only] => only is { Bucket.IsCold: true, Inline: null, MayBeImmediate: true } && !only.Call.Rule.IsPersisted(),
        _ => !AreReturns(firsts),
    };

    private static bool GainsBySplit(RemoteCall[] firsts) =>
        AreReturns(firsts) || (firsts.Length >= LeastTogether && Array.Exists(firsts, static ask => ask.Bucket.IsCold));

    private static bool AreReturns(RemoteCall[] firsts) => firsts is [{ Return: not null }, ..];
}
