namespace Throttle.Grains.Buckets;

/// <summary>All that a <see cref="BucketOwner"/> needs from Orleans.</summary>
internal interface IActivation
{
    GrainId Id { get; }

    /// <summary>The version of the cluster's members that the grain directory knew when it registered the activation, if it did.</summary>
    MembershipVersion RegisteredAt { get; }

    /// <summary>Completes when the activation has ended.</summary>
    Task Ended { get; }

    /// <summary>Sets the only timer to an instant in ticks; <see cref="Core.Time.Ticks.Never"/> removes it. It may fire earlier.</summary>
    void SetTimer(long at);

    /// <summary>Keeps the activation for a time, also during a forced collection. Zero allows its collection again.</summary>
    void KeepFor(TimeSpan time);

    /// <summary>Runs an action on the grain's scheduler. Any thread may call this.</summary>
    void Post(Action action);

    /// <summary>Ends the activation after its open calls.</summary>
    /// <param name="isIdle">Whether to end it as if it were idle, so that stored state does not move to another silo.</param>
    void End(bool isIdle);
}
