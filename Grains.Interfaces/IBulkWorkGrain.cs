namespace Throttle.Grains.Interfaces;

/// <summary>The calls of a queue's grain that concern any number of items. Silos know them from format 4 on.</summary>
[Alias("throttle.IBulkWorkGrain")]
internal interface IBulkWorkGrain : IGrainWithStringKey
{
    /// <summary>Returns the first dead letters that have failed after an instant; none at the end.</summary>
    [Alias("ReadFailed")]
    ValueTask<QueueReply> ReadFailedAsync(long failedAfter, long rulesVersion, CancellationToken cancellationToken);

    /// <summary>Makes a <see cref="Core.Queues.BulkEdit"/>. The reply's length is the number of items that it concerns.</summary>
    [Alias("EditAll")]
    ValueTask<QueueReply> EditAllAsync(int edit, long rulesVersion, CancellationToken cancellationToken);
}
