namespace Throttle.Client.Buckets;

/// <summary>The shares of <see cref="ThrottleClientOptions.Timeout"/>.</summary>
/// <param name="Call">The whole time-out: the longest wait for a call, with its retries.</param>
internal readonly record struct TimeShares(TimeSpan Call)
{
    /// <summary>The time of the silo that splits a batch. The rest lets the other silos' answers arrive if one silo does not answer.</summary>
    public TimeSpan Batch => Call * 0.9;

    /// <summary>One attempt of a call that may be repeated after a lost answer.</summary>
    public TimeSpan Attempt => Call / 3;

    /// <summary>A later answer shows that the buckets have too many calls.</summary>
    public TimeSpan Overload => Call / 4;

    /// <summary>The time for which a cancelled caller waits until its permits are back.</summary>
    public TimeSpan Cancellation => Call / 8;

    /// <summary>Calls that start within this time share one timer, so a deadline may come earlier by as much.</summary>
    public TimeSpan SharedTimer => Call / 8;

    /// <summary>The time for which a batch waits for the one before it, whose message may be lost.</summary>
    public TimeSpan NextBatch => Call / 16;

    /// <summary>The time for which a decision waits for shadow rules. A healthy bucket answers sooner.</summary>
    public TimeSpan Shadows => Call / 40;

    /// <summary>Returns the part of a silo's time that the other silos of a batch get. The rest is for the way back.</summary>
    public static TimeSpan Forwarded(TimeSpan batch) => batch * 0.95;
}
