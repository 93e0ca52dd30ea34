namespace Throttle.Grains;

/// <summary>The <see cref="Lifecycle.SiloSteps"/> and hooks of a silo that may stop by itself: a server's or a private one.</summary>
/// <remarks>An application's own silo lacks this service.</remarks>
internal interface IServerSteps
{
    /// <summary>Fails if the members of the cluster refuse this silo's connections.</summary>
    Task CheckMembersAsync(CancellationToken cancellationToken);

    /// <summary>Begins the server's stop, as SIGTERM does.</summary>
    void Stop();

    /// <summary>Notes that the store has rules from now on.</summary>
    void ReportRules();

    /// <summary>Writes the rules in force to the file that the next start applies.</summary>
    Task FlushRuleFileAsync();
}
