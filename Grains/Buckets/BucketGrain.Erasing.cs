using Throttle.Grains.Storage;

namespace Throttle.Grains.Buckets;

/// <content>Erases the bucket, whether it has a rule or not.</content>
internal abstract partial class BucketGrain : IErasableGrain
{
    public async Task EraseAsync(string value, string? attribute, string[][]? formerKeys)
    {
        // The erasure takes the place of a preparation, so that no other call reads the record before it is gone.
        for (var hasRun = false; !hasRun;)
        {
            var error = await Persistence.MakeAsync(async () =>
            {
                hasRun = true;
                await (Context.Stored?.RemoveUnreadableAsync(GrainId) ?? Task.CompletedTask);
                var more = EraseMoreAsync();
                Room?.SendLineAway();
                Forget();
                await Task.WhenAll(more, Persistence.EraseAsync());
                Context.Owned.Remove(GrainKey, Persistence);
                End();
            });
            if (hasRun && error is not null)
            {
                throw new InvalidOperationException(error.ToString());
            }
        }
    }

    /// <summary>Erases the state beside the bucket. It leaves memory before the first await.</summary>
    protected virtual Task EraseMoreAsync() => Task.CompletedTask;
}
