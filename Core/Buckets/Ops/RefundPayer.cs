namespace Throttle.Core.Buckets.Ops;

/// <summary>The side of a key that gets a refund if the bucket does not know the request. These numbers travel.</summary>
internal enum RefundPayer
{
    /// <summary>The limit that the bucket has now.</summary>
    Present = 0,

    /// <summary>The balance.</summary>
    Balance = 1,

    /// <summary>The limits that refill.</summary>
    Quota = 2,

    /// <summary>A window that has closed. Only a longer quota can still count the permits.</summary>
    ClosedWindow = 3,

    /// <summary>The plan of the key's last request, whatever its override.</summary>
    LastPlan = 4,

    /// <summary>The request cost nothing.</summary>
    Nobody = 5,

    /// <summary>The caller cannot tell, so the refund is refused.</summary>
    InDoubt = 6,

    /// <summary>A limit that refills steadily. A window counts only what it took over from that.</summary>
    Level = 7,
}
