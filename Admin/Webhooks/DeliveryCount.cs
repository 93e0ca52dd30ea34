namespace Throttle.Server.Webhooks;

/// <summary>Counts the current deliveries of a rule, a target or the process. The <see cref="DeliveryRoom"/> locks it.</summary>
internal sealed class DeliveryCount
{
    public int All { get; private set; }

    /// <summary>The deliveries in places that their rule owns through <c>deliver.concurrency</c>.</summary>
    public int Own { get; private set; }

    /// <summary>The deliveries in places that all rules share.</summary>
    public int Shared => All - Own;

    public void Add(int deliveries, bool isOwn)
    {
        All += deliveries;
        if (isOwn)
        {
            Own += deliveries;
        }
    }
}
