using Throttle.Grains.Membership;
using Throttle.Grains.Ownership;

namespace Throttle.Grains.Shards;

/// <summary>Asks the other hosts for their shards. Concurrent callers share the call to each host. Safe for concurrent use.</summary>
internal sealed class ShardSurvey(SiloAgents agents, ILocalSiloDetails self)
{
    private readonly Lock _gate = new();
    private Dictionary<SiloAddress, Task<Answer>> _calls = [];

    /// <summary>Returns one call for each other active host.</summary>
    public List<Task<Answer>> Begin()
    {
        lock (_gate)
        {
            var others = agents.ActiveSilos.Where(host => !host.Equals(self.SiloAddress));
            _calls = others.ToDictionary(host => host, JoinOrAskAsync);
            return [.. _calls.Values];
        }
    }

    private Task<Answer> JoinOrAskAsync(SiloAddress host) =>
        _calls.GetValueOrDefault(host) is { IsCompleted: false } running ? running : AskAsync(host);

    private async Task<Answer> AskAsync(SiloAddress host)
    {
        var asking = agents.AskAsync<ShardList>(host, agent => agent.ListShardsAsync()!, SiloAgents.Patience, CancellationToken.None);
        return new(host, await asking.ConfigureAwait(false));
    }

    /// <summary>The shards of one host; null if it has not answered.</summary>
    internal sealed record Answer(SiloAddress Host, ShardList? Shards);
}
