using Throttle.Client.Buckets;
using Throttle.Core.Time;
using Throttle.Grains.Membership;
using Throttle.Grains.Ownership;

namespace Throttle.Grains.Shards;

/// <summary>Searches the memory of all hosts for keys, and misses none that moves meanwhile. Safe for concurrent use.</summary>
/// <remarks>
/// A bucket can move from a host that has not answered yet to one that has. So the search repeats until each shard has stayed in place for one round.
/// Queues leave a silo without shards, while it shuts down. A round counts only if no silo does that.
/// </remarks>
internal sealed class HostSearch(SiloContext silo, SiloAgents agents, HostMembership hosts, ClusterLosses losses)
{
    // One move can spoil two rounds, however long they take.
    private const int LeastRounds = 4;

    private static readonly TimeSpan Longest = Timeouts.OfStep(TimeSpan.FromSeconds(5));
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <param name="find">Searches one host.</param>
    /// <param name="patience">The time for each answer.</param>
    /// <param name="cancellationToken">Cancels the search.</param>
    /// <returns>The keys, and the hosts whose keys may be missing.</returns>
    public async Task<(HashSet<string> Keys, SiloAddress[] Silent)> FindAsync(
        Func<ISiloAgent, Task<string[]>> find, TimeSpan patience, CancellationToken cancellationToken)
    {
        var (keys, began) = (new HashSet<string>(StringComparer.Ordinal), silo.RealTime.GetTimestamp());
        var unsearched = Enumerable.Range(0, ShardNumber.Count).ToHashSet();
        for (var round = 1; ; round++)
        {
            var members = hosts.CurrentSnapshot;
            SiloAddress[] asked = [.. members.Members.Values.Where(losses.MayHaveBuckets).Select(member => member.SiloAddress).Order()];
            var moves = await AskRoundAsync(asked, find, keys, patience, cancellationToken).ConfigureAwait(false);
            cancellationToken.ThrowIfCancellationRequested();
            var isSettled = hosts.CurrentSnapshot.Version == members.Version
                && !Array.Exists(moves, move => move?.Members > members.Version.Value)
                && Array.TrueForAll(asked, host => members.GetSiloStatus(host) == SiloStatus.Active);
            if (isSettled)
            {
                unsearched.IntersectWith(moves.SelectMany(move => move?.Shards ?? []));
            }

            // A round with a silent host is the last one, or a later round would hide what it has missed.
            if (unsearched.Count == 0 || (isSettled && moves.Contains(null)) || (round >= LeastRounds && silo.RealTime.GetElapsedTime(began) > Longest))
            {
                return (keys, [.. asked.Where((_, i) => !isSettled || moves[i] is not { } move || unsearched.Overlaps(move.Shards))]);
            }

            await Task.Delay(Pause, silo.RealTime, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Adds the keys of each host. All hosts finish a step before any begins the next.</summary>
    /// <returns>The moves of each host during the round; null for a silent one.</returns>
    private async Task<ShardMoves?[]> AskRoundAsync(
        SiloAddress[] asked, Func<ISiloAgent, Task<string[]>> find, HashSet<string> keys, TimeSpan patience, CancellationToken cancellationToken)
    {
        var before = await AskEachAsync(asked, (agent, _) => agent.GetMovesAsync(long.MaxValue)).ConfigureAwait(false);
        var found = await AskEachAsync(before, (agent, _) => find(agent)).ConfigureAwait(false);
        keys.UnionWith(found.SelectMany(some => some ?? []));
        return await AskEachAsync(found, (agent, i) => agent.GetMovesAsync(before[i]!.Latest)).ConfigureAwait(false);

        Task<T?[]> AskEachAsync<T>(IReadOnlyList<object?> previous, Func<ISiloAgent, int, Task<T>> ask)
            where T : class => Task.WhenAll(asked.Select((host, i) => previous[i] is null
                ? Task.FromResult<T?>(null)
                : agents.AskAsync<T>(host, async agent => await ask(agent, i).ConfigureAwait(false), patience, cancellationToken)));
    }
}
