using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Queues;

/// <summary>A queue's grain, for a silo that still has the memory of an earlier activation.</summary>
[Alias("throttle.IAdoptingGrain")]
internal interface IAdoptingGrain : IGrainWithStringKey
{
    /// <summary>Puts items and dead letters in front of the present ones, whatever the capacity is. Known ids are left out.</summary>
    [Alias("Adopt")]
    ValueTask<WorkReply> AdoptAsync(WorkRecord work);
}
