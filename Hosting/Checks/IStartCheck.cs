namespace Throttle.Hosting.Checks;

/// <summary>Warns of limits that have no effect. A <see cref="StartCheckAttribute"/> names each implementation.</summary>
internal interface IStartCheck
{
    /// <summary>Logs the warnings. The host has started, so its pipeline is complete.</summary>
    void Run();
}
