namespace Throttle.Grains.Storage;

/// <summary>A bucket that can restore its record after the store has lost writes.</summary>
[Alias("throttle.IWriteBackGrain")]
internal interface IWriteBackGrain : IGrainWithStringKey
{
    /// <summary>Writes the state that is in memory, if the bucket has a record.</summary>
    /// <returns>False if the write has failed.</returns>
    [Alias("WriteBack")]
    Task<bool> WriteBackAsync();
}
