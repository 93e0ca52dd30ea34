using System.Runtime.CompilerServices;
using Throttle.Grains.Buckets;

namespace Throttle.Tests.Cluster.Harness;

/// <summary>An open call that waits for permits, and has reached its grain.</summary>
internal sealed class HeldWait(IIncomingGrainCallContext call)
{
    private readonly BucketGrain _grain = (BucketGrain)call.Grain;
    private readonly Guid _ticket = (Guid)call.Request.GetArgument(0)!;

    /// <summary>False while the bucket is loaded or the reservation is stored, and once the caller is served.</summary>
    public bool IsQueued()
    {
        var owner = OwnerOf(_grain);
        lock (owner.Direct)
        {
            var place = owner.WaitQueue?.Find(_ticket);
            if (place is null || place.Waiter.Task.IsCompleted)
            {
                return false;
            }

            return place.IsPromised || place.Waiter.IsInLine;
        }
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_Owner")]
    private static extern BucketOwner OwnerOf(BucketGrain grain);
}
