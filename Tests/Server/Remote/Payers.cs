using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.Tests.Server.Remote;

/// <summary>Rule sets in which the rule <c>paid</c> has 9 permits: as credits, as a quota, or as the overflow of an allowance.</summary>
internal static class Payers
{
    private static readonly Rule Credits = LimitBy.Credits("paid", 9, 9);
    private static readonly Rule Allowance = LimitBy.FixedWindow("allowance", 1, "1d") with { Overflow = "paid" };

    public static Rule[] Of(string payer) => payer switch
    {
        "credits" => [Credits],
        "quota" => [LimitBy.FixedWindow("paid", 9, "1d")],
        _ => [Allowance, Credits with { OnlyByName = true }],
    };

    public static async Task SpendAllowanceAsync(IThrottle throttle, string payer)
    {
        if (Of(payer).Contains(Allowance))
        {
            await throttle.AcquireAsync(new ThrottleRequest([]) { Rule = Allowance.Id });
        }
    }
}
