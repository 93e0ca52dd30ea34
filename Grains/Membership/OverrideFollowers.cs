using Throttle.Grains.Rules;

namespace Throttle.Grains.Membership;

/// <summary>Asks the agents of the active silos to catch up with the overrides.</summary>
internal sealed class OverrideFollowers(SiloAgents agents) : IOverrideFollowers
{
    public async Task EnsureAsync(long version, int attempts, CancellationToken cancellationToken)
    {
        var behind = agents.ActiveSilos;
        for (var round = 0; round < attempts && behind.Length > 0 && !cancellationToken.IsCancellationRequested; round++)
        {
            var answers = await agents.AskAsync(behind, agent => agent.EnsureOverridesAsync(version), cancellationToken);
            behind = [.. behind.Where((_, i) => !answers[i])];
        }
    }
}
