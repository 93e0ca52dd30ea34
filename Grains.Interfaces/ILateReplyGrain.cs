namespace Throttle.Grains.Interfaces;

/// <summary>The part of <see cref="IBatchGrain"/> that silos of version 0.4.0 lack.</summary>
[Alias("throttle.ILateReplyGrain")]
internal interface ILateReplyGrain : IGrainWithIntegerKey
{
    /// <summary>Waits for the real reply to a call that has failed with a <see cref="BucketReply.Ticket"/>.</summary>
    /// <returns>The reply, which may have a ticket again; a failure if the silo no longer has it.</returns>
    [Alias("GetLateReply")]
    Task<BucketReply> GetLateReplyAsync(int silo, Guid id);
}
