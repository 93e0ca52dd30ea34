using System.Collections.Concurrent;

namespace Throttle.Grains.Membership;

/// <summary>Knows which other hosts answer this silo, and what they report. Safe for concurrent use.</summary>
/// <remarks>
/// Silence is counted in rounds, and a late answer counts for the round in which it arrives. So neither a pause of this process
/// nor a slow host looks like a broken link.
/// </remarks>
internal sealed class PeerLinks(SiloAgents agents, ILocalSiloDetails self)
{
    private const int SilentRounds = 2;

    private volatile ConcurrentDictionary<SiloAddress, SiloDetailsWire> _arriving = [];
    private volatile Dictionary<SiloAddress, int> _silentRounds = [];

    /// <summary>The active hosts that have been silent for several rounds, in order.</summary>
    public SiloAddress[] Unreachable => Array.FindAll(agents.ActiveSilos, host => _silentRounds.GetValueOrDefault(host) >= SilentRounds);

    /// <summary>The active hosts that have not answered in the last round.</summary>
    public SiloAddress[] Doubted => Array.FindAll(agents.ActiveSilos, host => _silentRounds.GetValueOrDefault(host) > 0);

    /// <summary>The answers of the last round.</summary>
    public IReadOnlyDictionary<SiloAddress, SiloDetailsWire> Answers { get; private set; } = new Dictionary<SiloAddress, SiloDetailsWire>();

    /// <summary>Completes when the calls of the present round have ended.</summary>
    public Task Asking { get; private set; } = Task.CompletedTask;

    /// <summary>Ends a round, and begins the next one. Calls must not overlap.</summary>
    public void BeginRound()
    {
        Answers = Interlocked.Exchange(ref _arriving, []);
        var others = Array.FindAll(agents.ActiveSilos, host => !host.Equals(self.SiloAddress));
        _silentRounds = others.ToDictionary(host => host, CountSilentRounds);
        Asking = Task.WhenAll(others.Select(AskAsync));
    }

    private int CountSilentRounds(SiloAddress host) =>
        !Answers.ContainsKey(host) && _silentRounds.TryGetValue(host, out var before) ? before + 1 : 0;

    private async Task AskAsync(SiloAddress host)
    {
        var details = await agents.AskAsync(host, AskTwiceAsync, Timeout.InfiniteTimeSpan, CancellationToken.None).ConfigureAwait(false);
        if (details is not null)
        {
            _arriving[host] = details;
        }
    }

    /// <summary>Two silos that start together can have two connections. Orleans uses them in turn, even if one is dead.</summary>
    private static async Task<SiloDetailsWire?> AskTwiceAsync(ISiloAgent agent)
    {
        var details = agent.GetDetailsAsync();
        await Task.WhenAll(details, agent.GetRulesVersionAsync()).ConfigureAwait(false);
        return await details.ConfigureAwait(false);
    }
}
