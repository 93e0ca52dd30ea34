namespace Throttle.Tests.Harness.Kills;

/// <summary>A load that remembers every answer, and compares them with what the server promises.</summary>
internal interface ILoad
{
    /// <summary>Whether the server has acknowledged anything.</summary>
    bool HasBegun { get; }

    /// <summary>Calls the server until it is cancelled.</summary>
    Task RunAsync(CancellationToken cancellationToken);

    /// <summary>Waits for what the server still owes, and adds the figures. The server runs, and is killed no more.</summary>
    Task FinishAsync(KillFigures figures);
}
