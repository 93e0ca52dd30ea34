using Throttle.Core;

namespace Throttle.Testing.Book.Steps;

/// <summary>A request under a quota with a billing day. The customer has always the same day, but a request need not name it.</summary>
internal sealed record UseSubscription(string Key, long Cost, int Day, bool NamesDay) : BookStep
{
    protected override string Text => $"use {Cost} of the subscription of {Key}, {(NamesDay ? "naming" : "without")} its day {Day}";

    public override async Task<bool> RunAsync(BookRun run)
    {
        var (subscription, now) = (run.Book.SubscriptionOf(Key), run.Book.Now);
        if (!NamesDay && !subscription.KnowsPeriod(now, Day))
        {
            return false;
        }

        var request = new ThrottleRequest(NamesDay ? [("customer", Key), ("day", $"{Day}")] : [("customer", Key)], Cost);
        var decision = await run.AcquireAsync(request, givesUp: true);
        var (least, most) = subscription.Left(now, Day, NamesDay);
        BookException.ExpectBetween(least, most, decision.Remaining + (decision.IsAllowed ? Cost : 0), Key, "the rest of the subscription");
        if (decision.IsAllowed)
        {
            subscription.Take(now, Cost, NamesDay);
        }

        if (decision.IsAllowed && !subscription.IsGuessed)
        {
            var end = Subscription.StartOf(now, Day).AddMonths(1);
            BookException.Expect(end.Date, (now + decision.ResetAfter).AddHours(1).Date, Key, "the end of the billing period");
        }

        return true;
    }
}
