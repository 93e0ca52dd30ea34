namespace Throttle.Server.Hosting;

/// <summary>A service of an engine that can lose state in a stop.</summary>
internal interface IStopResult
{
    /// <summary>A sentence on why the finished stop counts as a failure; null if it was asked for, and clean.</summary>
    string? Fault { get; }
}
