using Throttle.Client.Buckets;
using Throttle.Client.Rules;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Engine;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Interfaces.Operations;
using Throttle.Grains.Ownership;

namespace Throttle.Grains.Routing;

/// <summary>Does the work of <see cref="LateGrants"/> for the calls of a batch that this silo has reported as failed.</summary>
/// <remarks>Their caller never hears of a grant. This silo knows neither the other rules of a request nor its cancellation.</remarks>
internal sealed class LateBatchGrants(IGrainFactory grains, ClusterRules rules, OwnedBuckets owned, PendingReturns pending)
{
    private readonly TokenBucketReferences _references = new(grains);

    public void Return(BatchWire batch, Task<BucketReply[]> asking)
    {
        if (batch.Permits.Length == 0 || batch.Returns is not null || !rules.Ready.IsCompleted)
        {
            return;
        }

        var places = Enumerable.Range(0, batch.Keys.Length).Where(place => ShouldReturn(batch, place)).ToList();
        if (places.Count > 0)
        {
            pending.Add(ReturnAsync(batch, places, asking));
        }
    }

    private bool ShouldReturn(BatchWire batch, int place)
    {
        var set = rules.Current;
        var index = set.IndexOfBuckets(batch.Owners[batch.OwnerOf[place]]);
        if (index < 0)
        {
            return false;
        }

        var call = new BucketCall(set, index, batch.Keys[place], batch.Permits[place]).By(batch.CallerOf(place));
        return LateGrants.IsAlwaysReturned(call.Rule) && LateGrants.IsWorthReturning(call.With(rules.Overrides, owned.Clock));
    }

    private async Task ReturnAsync(BatchWire batch, List<int> places, Task<BucketReply[]> asking)
    {
        var replies = await asking.ConfigureAwait(false);
        var granted = places.Where(place => replies[place].Permits > 0);
        await Task.WhenAll(granted.Select(SendAsync)).ConfigureAwait(false);

        Task SendAsync(int place)
        {
            var op = OpWire.From(ReturnOp.Of(replies[place].ToAnswer().Value));
            var grain = _references.Create(batch.GrainKey(place));
            return grain.RunAsync(op, batch.RulesVersion, batch.CallerOf(place), CancellationToken.None).AsTask();
        }
    }
}
