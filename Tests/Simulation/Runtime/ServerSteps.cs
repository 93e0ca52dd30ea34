using Throttle.Grains;

namespace Throttle.Tests.Simulation.Runtime;

/// <summary>Makes a silo a server, which stops by itself.</summary>
internal sealed class ServerSteps(Silo silo) : IServerSteps
{
    public Task CheckMembersAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Stop() => silo.LeaveLater();

    public void ReportRules()
    {
    }

    public Task FlushRuleFileAsync() => Task.CompletedTask;
}
