using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Testing.Book;

/// <summary>Draws the rules and limits of a sequence.</summary>
internal sealed class RuleWriter(Dice dice)
{
    public const string Wallet = "wallet";
    public const string Bonus = "bonus";
    public const string Monthly = "monthly";

    private readonly long _debt = dice.OneOf(0, 0, 300);

    /// <summary>Whether the quotas of this sequence are token buckets. Otherwise they are fixed windows.</summary>
    public bool HasTokenBuckets { get; } = dice.OneIn(3);

    /// <summary>Draws a rule of the kind that its name suggests.</summary>
    public Rule Usual(string id) => Plain(id, id == Monthly ? Long() : Credits()) with
    {
        Plans = dice.OneIn(2) ? null : new("plan", [new("gold", id == Monthly ? Long() : Credits()), new("trial", Any())]),
        OnChange = dice.OneOf(OnChange.CarryOver, OnChange.CarryOver, OnChange.CarryOver, OnChange.KeepUse, OnChange.KeepUse, OnChange.Reset),
    };

    /// <summary>Draws an edited rule; null to remove it.</summary>
    public Rule? Edited(string id) => dice.Between(0, 7) switch
    {
        < 2 => null,
        < 5 => Usual(id) with { Limit = Any() },
        5 => Usual(id) with { Key = LimitBy.Unlimited(id, "team").Key },
        _ => Usual(id),
    };

    /// <summary>Draws the limit of an override; null to remove it.</summary>
    public LimiterSpec? Override(string id) => dice.OneIn(6) ? null : dice.OneIn(3) ? Any() : id == Monthly ? Short() : Credits();

    public static Rule Plain(string id, LimiterSpec limit) => LimitBy.Unlimited(id, "user") with { Limit = limit, OnError = OnError.Deny };

    public LimiterSpec Credits() =>
        dice.OneOf<CreditsSpec>(new(100, 20), new(3000, 0), new(100_000, 0), new(100_000, 500), new(100_000, 5000)) with { Debt = _debt };

    public LimiterSpec Long() => HasTokenBuckets
        ? Bucket($"{Quota.RefillDays}d")
        : new FixedWindowSpec(Quota.Size * dice.OneOf(1, 1, 3), WindowTicks: 0, Calendar: CalendarUnit.Month);

    public LimiterSpec Short(string? period = null) => HasTokenBuckets
        ? Bucket(period ?? dice.OneOf("1m", "1h"))
        : LimitBy.FixedWindow("any", dice.OneOf(200, 1000), period ?? dice.OneOf("1m", "1h")).Limit;

    private static LimiterSpec Bucket(string period) => LimitBy.TokenBucket("any", Quota.Size, $"{Quota.Size}/{period}").Limit;

    private LimiterSpec Any() => dice.OneOf(Credits(), Long(), Long(), Short(), Short(), new UnlimitedSpec(), new BlockSpec());
}
