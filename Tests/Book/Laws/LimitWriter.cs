using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Testing.Book.Laws;

/// <summary>Draws the rules and limits of a history. A history has only calendar windows, only steady rates, or all algorithms.</summary>
internal sealed class LimitWriter(Dice dice)
{
    public const long InitialBalance = 500;
    public const string Prepaid = "prepaid";

    private static readonly string[] Zones = ["UTC", "UTC", "Europe/Berlin", "America/Los_Angeles", "Asia/Kolkata"];

    private readonly Family _family = dice.OneOf(Family.Calendar, Family.Calendar, Family.Steady, Family.All, Family.All, Family.All);

    // Another zone would start a prorated period, whose start only a model of the limiter could tell.
    private readonly string _billingZone = dice.OneOf(Zones);
    private bool _isBilled = dice.OneIn(5);

    private enum Family
    {
        Calendar,
        Steady,
        All,
    }

    public Rule First()
    {
        var plans = new Plans("plan", [new("pro", Refilled()), new("trial", Any()), new(Prepaid, Credits())]);
        var hasPlans = !dice.OneIn(4);
        var limit = !hasPlans && dice.OneIn(6) ? Credits() : Refilled();
        var rule = LimitBy.Unlimited(History.RuleId, "user");
        return WithBilling(rule with { Limit = limit, Plans = hasPlans ? plans : null, OnChange = AnyOnChange() });
    }

    public Rule Edited(Rule rule)
    {
        _isBilled ^= dice.OneIn(8);
        var zone = dice.OneOf(Zones);
        return WithBilling(dice.Between(0, 7) switch
        {
            0 => rule with { OnChange = AnyOnChange() },
            1 => Map(rule, limit => limit is FixedWindowSpec { Calendar: not null } window ? window with { TimeZone = zone } : limit),
            < 4 => Map(rule, limit => limit is CreditsSpec || dice.OneIn(2) ? limit : Refilled()),
            _ => Map(rule, limit => dice.OneIn(3) ? limit : Resized(limit)),
        });
    }

    public LimiterSpec Override(Rule rule) => dice.Between(0, 7) switch
    {
        0 => new BlockSpec(),
        1 => new UnlimitedSpec(),
        < 4 => Refilled(),
        < 6 => Resized(rule.Limit),
        _ => Resized(dice.OneOf([.. rule.AllLimits])),
    };

    private static Rule Map(Rule rule, Func<LimiterSpec, LimiterSpec> change) => rule with
    {
        Limit = change(rule.Limit),
        Plans = rule.Plans is { } plans ? new(plans.By, [.. plans.All.Select(plan => plan with { Limit = change(plan.Limit) })]) : null,
    };

    private Rule WithBilling(Rule rule) => Map(rule, limit => limit switch
    {
        FixedWindowSpec { Calendar: CalendarUnit.Month } month when _isBilled =>
            month with { BillingDayBy = "day", TimeZone = _billingZone },
        FixedWindowSpec window => window with { BillingDayBy = null },
        _ => limit,
    });

    private OnChange AnyOnChange() => dice.OneIn(2) ? OnChange.CarryOver : dice.OneOf(Enum.GetValues<OnChange>());

    private long Size() => dice.OneOf(100, 1000, 1000, 5000, 30_000);

    private string Period() => dice.OneOf("1m", "1h", "1d", "7d", "30d", "30d");

    private CreditsSpec Credits() => new(dice.OneOf(100_000, 1_000_000), InitialBalance);

    private LimiterSpec Any() => dice.OneIn(3) ? dice.OneOf<LimiterSpec>(new UnlimitedSpec(), new BlockSpec()) : Refilled();

    private LimiterSpec Refilled() => _family switch
    {
        Family.Calendar => Calendar(),
        Family.Steady => dice.OneIn(4) ? Gcra(Size()) : TokenBucket(Size()),
        _ => dice.OneOf(Calendar(), Calendar(), Calendar(), TokenBucket(Size()), TokenBucket(Size()), Gcra(Size()), Fixed(), Sliding()),
    };

    private LimiterSpec Resized(LimiterSpec limit) => limit switch
    {
        FixedWindowSpec window => window with { Limit = Size() },
        SlidingWindowSpec window => window with { Limit = Size() },
        SlidingLogSpec log => log with { Limit = dice.OneOf(100, 1000, 5000) },
        TokenBucketSpec => TokenBucket(Size()),
        GcraSpec => Gcra(Size()),
        CreditsSpec => Credits(),
        _ => limit,
    };

    private LimiterSpec TokenBucket(long size) => LimitBy.TokenBucket("any", size, $"{size}/{Period()}").Limit;

    private LimiterSpec Gcra(long size) => LimitBy.Gcra("any", $"{size}/{Period()}", size).Limit;

    private LimiterSpec Sliding() =>
        dice.OneOf(LimitBy.SlidingWindow("any", Size(), Period()), LimitBy.SlidingLog("any", 1000, Period())).Limit;

    private FixedWindowSpec Fixed() =>
        (FixedWindowSpec)LimitBy.FixedWindow("any", Size(), Period()).Limit with { Anchor = dice.OneOf(Enum.GetValues<WindowAnchor>()) };

    private FixedWindowSpec Calendar()
    {
        var unit = dice.OneIn(2)
            ? CalendarUnit.Month
            : dice.OneOf(CalendarUnit.Hour, CalendarUnit.Day, CalendarUnit.Week, CalendarUnit.Year);
        var mayBeBilled = unit == CalendarUnit.Month;
        return new(Size(), WindowTicks: 0, unit, mayBeBilled || dice.OneIn(2) ? _billingZone : dice.OneOf(Zones));
    }
}
