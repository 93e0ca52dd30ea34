using Throttle.Core.Buckets;
using Throttle.Core.Failures;

namespace Throttle.Grains.Buckets;

/// <content>Erases the records of a bucket.</content>
internal sealed partial class DurableBucket
{
    /// <summary>Deletes the record and its pages of ids, even if the rule does not use storage now. The bucket must have left memory.</summary>
    public async Task EraseAsync()
    {
        _arrived = null;
        var storage = Storage ?? (_dropped ??= new(grain.Context.Silo, grain.GrainId, this));
        storage.DisownChanges();
        await storage.RestoreAsync(await storage.ReadAsync(), KeyLimit.None);
        if (await storage.ClearAsync() is { } error)
        {
            throw new FailureException(error);
        }

        await storage.Deleting;
    }
}
