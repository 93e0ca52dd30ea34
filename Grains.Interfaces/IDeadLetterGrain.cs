namespace Throttle.Grains.Interfaces;

/// <summary>Finds the queues of a rule that have dead letters. Its key is the id under which the rule keeps its buckets.</summary>
[Alias("throttle.IDeadLetterGrain")]
internal interface IDeadLetterGrain : IGrainWithStringKey
{
    /// <summary>The most keys of one answer. A shorter answer is the last one.</summary>
    const int PageKeys = 200;

    /// <summary>Returns the first keys that may have dead letters, in the order of their UTF-16 units.</summary>
    /// <param name="after">Only keys after this one are returned; null starts at the first key.</param>
    [Alias("ListKeys")]
    Task<string[]> ListKeysAsync(string? after);
}
