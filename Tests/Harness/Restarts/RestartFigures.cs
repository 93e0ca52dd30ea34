namespace Throttle.Tests.Harness.Restarts;

/// <summary>What clients saw of one event.</summary>
/// <param name="Event">The name of the event.</param>
/// <param name="Crashes">The number of kills in it.</param>
/// <param name="Innocent">The answers to new clients, and to steady ones below their limits.</param>
/// <param name="Refused">The refusals among them.</param>
/// <param name="Uncounted">Those among them that no bucket answered.</param>
/// <param name="Excess">The most permits that one greedy client got beyond its limit, under <c>on-error: allow</c>.</param>
/// <param name="StrictExcess">The same under <c>on-error: deny</c>.</param>
internal sealed record RestartFigures(
    string Event, int Crashes, long Innocent, long Refused, long Uncounted, long Excess, long StrictExcess)
{
    /// <summary>The time of the longest clean stop; 0 for none.</summary>
    public double StopSeconds { get; init; }

    /// <summary>The most lines that one server has logged.</summary>
    public int LogLines { get; init; }

    /// <summary>The lines that show a client's key.</summary>
    public int LinesWithKeys { get; init; }
}
