using Throttle.Core;

namespace Throttle.Testing.Book.Laws;

/// <summary>A key, with the plan and the billing day that its requests name.</summary>
internal sealed record Subscriber(string Key, string Plan, int BillingDay)
{
    public ThrottleRequest Request(long cost) => new([("user", Key), ("plan", Plan), ("day", $"{BillingDay}")], cost);

    public override string ToString() => $"{Key} ({Plan}, day {BillingDay})";
}
