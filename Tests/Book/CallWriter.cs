using Throttle.Core;

namespace Throttle.Testing.Book;

/// <summary>Draws the customers, costs, ids and faults of calls.</summary>
internal sealed class CallWriter(Dice dice, string[] rules, string[] keys, Trouble[] troubles)
{
    public BookStep Troubled(BookStep step, bool hasId = true) =>
        dice.OneIn(4) && dice.OneOf(troubles) is var trouble && (hasId || trouble < Trouble.StorageFails)
            ? step with { Trouble = trouble, GivesUp = dice.OneIn(2) }
            : step;

    public Customer One() => new(dice.OneOf(keys), dice.OneOf("gold", "gold", "gold", null, null, "trial"), dice.OneOf(rules));

    public Customer Anyone() => dice.OneIn(2) ? One() : One() with { Rule = null };

    public long Cost() => dice.OneIn(8) ? dice.OneOf(500, 900) : dice.Between(1, dice.OneOf(4, 60));

    public int Back() => dice.OneIn(2) ? 0 : dice.Between(1, 500);

    public RequestId Id() => dice.OneIn(3)
        ? new("any")
        : new("any") { IsHold = true, Lifetime = TimeSpan.FromMinutes(dice.OneOf(5, 20, 60)), OnExpiry = dice.OneOf(Enum.GetValues<OnExpiry>()) };
}
