namespace Throttle.Core.Engine;

/// <summary>A service of an engine that stores buckets.</summary>
internal interface IStoreState
{
    /// <summary>A sentence that says why the store fails, without its address; null while it works.</summary>
    string? Warning { get; }
}
