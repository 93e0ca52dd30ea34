namespace Throttle.Server.Webhooks;

/// <summary>A bound on concurrent deliveries, with a reserve of an eighth for rules that have few.</summary>
/// <param name="Most">The value of the option.</param>
/// <param name="IsStrict">
/// Whether the operator has set the option. Such a bound includes the reserve and the places of <c>deliver.concurrency</c>.
/// </param>
internal readonly record struct DeliveryBound(int Most, bool IsStrict)
{
    /// <summary>Whether another delivery of a rule may start.</summary>
    /// <param name="used">The current deliveries under this bound.</param>
    /// <param name="ofRule">The number of the rule's current deliveries.</param>
    /// <param name="hasOwnPlace">Whether one of the places of the rule's <c>deliver.concurrency</c> is free.</param>
    public bool Admits(DeliveryCount used, int ofRule, bool hasOwnPlace)
    {
        // One rule gets half of the reserve at most, so that a second slow rule still leaves room.
        var reserve = Most / 8;
        var usableReserve = ofRule < (reserve + 1) / 2 ? reserve : 0;
        if (IsStrict)
        {
            return used.All < Most - reserve + usableReserve;
        }

        return used.All < WebhookOptions.MostDeliveries && (hasOwnPlace || used.Shared < Most + usableReserve);
    }
}
