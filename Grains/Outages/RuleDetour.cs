using Throttle.Client;
using Throttle.Client.Rules;
using Throttle.Grains.Membership;

namespace Throttle.Grains.Outages;

/// <summary>Follows the rules through another host while one is silent, because the silent one may have the rule grain.</summary>
/// <remarks>Otherwise an edit would make all buckets of this silo wait for rules that cannot arrive.</remarks>
internal sealed class RuleDetour(ClusterRules rules, PeerLinks links, SiloAgents agents, ClusterFormat format)
{
    private Task _following = Task.CompletedTask;

    /// <summary>Waits for the next edit in the background, if a host is silent. Calls must not overlap.</summary>
    public void Look()
    {
        if (!_following.IsCompleted || links.Doubted.Length == 0 || format.HasSiloWithout(ClusterFormat.DeclaredRules))
        {
            return;
        }

        if (Array.Find(agents.ActiveSilos, ReachesAll) is { } witness)
        {
            _following = FollowAsync(witness);
            _following.Ignore();
        }
    }

    private bool ReachesAll(SiloAddress host) => links.Answers.GetValueOrDefault(host) is { Unreachable: null or [] };

    private async Task FollowAsync(SiloAddress witness)
    {
        var (version, overridesVersion) = rules.SeenVersions;
        var set = await AskAsync(witness, agent => agent.PassRulesAsync(version, overridesVersion)).ConfigureAwait(false);
        var overrides = await AskAsync(witness, agent => agent.PassOverridesAsync(overridesVersion)).ConfigureAwait(false);
        rules.TakePassed(set, overrides);
    }

    private Task<TResult?> AskAsync<TResult>(SiloAddress witness, Func<ISiloAgent, Task<TResult?>> ask) =>
        agents.AskAsync(witness, ask, Timeout.InfiniteTimeSpan, CancellationToken.None);
}
