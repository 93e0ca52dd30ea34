namespace Throttle.Grains.Buckets;

/// <summary>A call to an owner that has begun and is not answered yet.</summary>
internal readonly struct OpenCall(BucketOwner owner) : IDisposable
{
    /// <summary>
    /// Counts a call as open, within <see cref="BucketGrainOptions.MaxQueuedCalls"/>. Orleans' own bound would apply to every grain of the silo, and
    /// a call filter would slow down the calls that are answered at once.
    /// </summary>
    /// <exception cref="LimitExceededException">There are too many. This is the exception of Orleans' bound, which all callers read as overload.</exception>
    public static OpenCall Begin(BucketOwner owner, int factor = 1)
    {
        var max = owner.Context.Silo.Options.MaxQueuedCalls;
        if (owner.OpenCalls >= (long)factor * max)
        {
            throw new LimitExceededException($"The bucket has {owner.OpenCalls} open calls, and MaxQueuedCalls is {max}.");
        }

        owner.Tenancy.IsBrief &= owner.OpenCalls++ == 0;
        return new(owner);
    }

    public void Dispose()
    {
        owner.OpenCalls--;
        if (owner.Tenancy.IsBrief)
        {
            owner.LeaveIfIdle();
            owner.Tenancy.IsBrief = false;
        }
    }
}
