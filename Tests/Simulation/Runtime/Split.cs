namespace Throttle.Tests.Simulation.Runtime;

/// <summary>A time in which a silo ran, or stood still, although the others had declared it dead. It ends with the silo's process.</summary>
/// <param name="Silo">The silo.</param>
/// <param name="From">The instant at which the others declared it dead, in ticks.</param>
/// <param name="WasPaused">Whether the silo stood still. It could then not notice anything.</param>
internal sealed record Split(Silo Silo, long From, bool WasPaused)
{
    /// <summary>Whether the silo knew no other one, and could not read the members. It takes that for an outage of the store, and goes on.</summary>
    public bool IsBlind { get; init; }

    /// <summary>Whether the silo may grant permits before it knows. After a pause it may not, unless its clock has stood still, too.</summary>
    public bool IsUnnoticed => !WasPaused || Silo.Clock.StoppedTicks > 0;
}
