using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.AspNetCore.Outgoing;

/// <summary>Slows down the other users of a throttle while an API pauses, by borrowing the permits that refill in that time.</summary>
/// <remarks>The permits are a hold that returns them when it expires. So a pause costs nothing afterwards, however many callers meet it.</remarks>
/// <param name="throttle">The throttle.</param>
/// <param name="asked">The request of the call that the API refused.</param>
/// <param name="pauseTicks">The length of the pause, above 0.</param>
internal sealed class SharedPause(IThrottle throttle, ThrottleRequest asked, long pauseTicks)
{
    // A bucket is asked again if others took from it in the meantime.
    private const int MostAttempts = 5;

    /// <summary>Borrows from each bucket of the request. It never fails, because the caller must get the answer of the API.</summary>
    public async ValueTask BeginAsync()
    {
        try
        {
            var left = await throttle.PeekAsync(asked with { Cost = 0, MaxWait = TimeSpan.Zero }, CancellationToken.None).ConfigureAwait(false);
            foreach (var bucket in left.Rules.Where(bucket => bucket is { Error: null, Rule.Mode: RuleMode.Enforce } && IsShortRate(bucket.Rule.Limit)))
            {
                await BorrowAsync(bucket).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // This process still holds back its calls.
        }
    }

    /// <summary>Whether taking permits only delays others. The last permit of a limit with a lockout would start that lockout.</summary>
    private static bool IsShortRate(LimiterSpec limit) =>
        limit is { RefillTicks: > 0 and <= TimeSpan.TicksPerMinute, Lockout.Ticks: 0 } and not (ConcurrencySpec or SpacingSpec or QueueSpec);

    private async ValueTask BorrowAsync(RuleDecision bucket)
    {
        var (rule, remaining) = (bucket.Rule, bucket.Limiter.Remaining);
        var refilled = (long)Int128.Min(Limits.MaxPermits, (Int128)bucket.Limiter.Limit * pauseTicks / rule.Limit.RefillTicks);
        var id = new RequestId($"{Guid.NewGuid()}")
        {
            Lifetime = new(Math.Clamp(pauseTicks, TimeSpan.TicksPerMillisecond, RequestId.MaxLifetime.Ticks)),
            OnExpiry = OnExpiry.Return,
        };

        // In units of the rule's cost. The rest is too little for a call.
        var price = rule.CostOf(asked.Attributes, 1);
        for (var i = 0; i < MostAttempts && price > 0 && Math.Min(remaining, refilled) / price is > 0 and var units; i++)
        {
            var taken = await throttle.ReserveAsync(new(asked.Attributes, units) { Rule = rule.Id, Key = bucket.Key, Id = id }, CancellationToken.None)
                .ConfigureAwait(false);
            if (taken.IsAllowed || taken.Error is not null)
            {
                return;
            }

            remaining = taken.Remaining;
        }
    }
}
