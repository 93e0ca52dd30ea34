namespace Throttle.Tests.Simulation.Waits;

/// <summary>The engine that a <see cref="WaitStory"/> runs on.</summary>
internal enum WaitEngine
{
    InProcess,

    /// <summary>Messages and storage take no time, so the bounds are exact.</summary>
    Silos,

    /// <summary>Like <see cref="Silos"/>, and one of them restarts while callers wait.</summary>
    RestartingSilos,

    /// <summary>Messages and storage take time.</summary>
    SlowSilos,
}
