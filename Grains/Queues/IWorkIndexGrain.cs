namespace Throttle.Grains.Queues;

/// <summary>
/// Lists the queues that hold work, so that they resume after the loss of their silo, or the queues with dead letters. The grain's keys are
/// those of <see cref="WorkIndex"/>.
/// </summary>
[Alias("throttle.IWorkIndexGrain")]
internal interface IWorkIndexGrain : IGrainWithStringKey
{
    /// <summary>Adds a queue that is about to hold work. The entry is in storage when the call returns.</summary>
    /// <param name="queue">The queue's grain key.</param>
    [Alias("Add")]
    Task AddAsync(string queue);

    /// <summary>Removes a queue that holds no work any more.</summary>
    /// <param name="queue">The queue's grain key.</param>
    [Alias("Remove")]
    Task RemoveAsync(string queue);

    /// <summary>Returns the first listed keys of a rule; see <see cref="Interfaces.IDeadLetterGrain.ListKeysAsync"/>.</summary>
    [Alias("List")]
    Task<string[]> ListAsync(string rule, string? after);

    /// <summary>Activates every listed queue, so that it resumes its work.</summary>
    /// <returns>Whether all queues have loaded their work.</returns>
    [Alias("Wake")]
    Task<bool> WakeAsync();
}
