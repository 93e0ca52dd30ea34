using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Grains.Ownership;
using Throttle.Tests.Simulation.Runtime;

namespace Throttle.Tests.Simulation;

/// <summary>Counts the calls between silos, and the spread of keys, in a simulated cluster of any size.</summary>
internal sealed class ShardCensus
{
    public const string Header = """
        | Silos | Calls for a new key | In batches of 1,000 | Least and most keys | A join: shards | Calls | A stop: shards | Calls | Wrong counts |
        | --- | --- | --- | --- | --- | --- | --- | --- | --- |
        """;

    private const int SingleKeys = 500;
    private const int Batch = 1_000;
    private const int SpreadKeys = 1_000_000;
    private const int Capacity = 10;
    private const long Settling = 20 * TimeSpan.TicksPerSecond;

    private static readonly Rule Slow = LimitBy.TokenBucket("slow", Capacity, "1/d", "user") with { Durability = Durability.Memory, OnError = OnError.Deny };
    private static readonly string[] Requests = ["AcquireAsync", "AcquireEachAsync", "AskEachAsync"];
    private static readonly string[] Handovers =
        ["ListShardsAsync", "OpenShardsAsync", "ConsentEachAsync", "TakePagesAsync", "ExcludeAsync"];

    private readonly Cluster _cluster = new(new(seed: 1), new([Slow])) { OpensUnusedShards = true, Mode = SiloMode.Sleeping };
    private string[] _counted = [];
    private long _calls;

    private ShardCensus() => _cluster.Network.Traps.Add((_, _, what) =>
    {
        var isCall = !what.StartsWith("answer", StringComparison.Ordinal);
        _calls += isCall && Array.Exists(_counted, method => what.Contains(method, StringComparison.Ordinal)) ? 1 : 0;
        return 0;
    });

    /// <summary>Returns a row for the <see cref="Header"/>.</summary>
    /// <param name="silos">The size of the cluster.</param>
    /// <param name="batches">The number of batches. All their keys stay in memory.</param>
    public static string Run(int silos, int batches)
    {
        Timeline.UseOneThread();
        var (census, row) = (new ShardCensus(), "The run has not ended.");
        var timeline = census._cluster.Timeline;
        timeline.Add(0, "the cluster starts", () => _ = timeline.WatchAsync(CountAsync()));
        timeline.Run(TimeSpan.TicksPerHour);
        return timeline.Error is { } error ? $"{error}" : row;

        async Task CountAsync()
        {
            row = await census.CountAsync(silos, batches);
            timeline.Stop();
        }
    }

    private static ThrottleRequest RequestOf(int key) => new([("user", $"user-{key}")]);

    private static int OpenOn(Silo silo) => silo.Get<OwnedBuckets>().Shards.All.Count(shard => shard.State == ShardState.Open);

    private async Task<string> CountAsync(int size, int batches)
    {
        Silo[] silos = [.. Enumerable.Range(1, size).Select(number => _cluster.Start($"silo-{number}"))];
        await SettleAsync();
        var throttle = silos[0].Throttle;

        // The caller learns the silo of each shard from its first answer.
        await AskAsync(throttle, first: -20 * Batch, batches: 20);
        var single = await CallsOfAsync(Requests, async () =>
        {
            for (var key = 0; key < SingleKeys; key++)
            {
                await throttle.AcquireAsync(RequestOf(SpreadKeys + key));
            }
        });
        var (batched, shares) = (await CallsOfAsync(Requests, () => AskAsync(throttle, first: 0, batches)), SharesOf(silos));

        Silo? joined = null;
        var join = await CallsOfAsync(Handovers, () =>
        {
            joined = _cluster.Start("new-silo");
            return SettleAsync();
        });
        var (moved, left) = (OpenOn(joined!), OpenOn(silos[^1]));
        var stop = await CallsOfAsync(Handovers, async () =>
        {
            await silos[^1].StopAsync();
            await SettleAsync();
        });
        var wrong = (await AskAsync(throttle, first: 0, batches)).Count(decision => decision.Remaining != Capacity - 2);
        return $"| {size} | {single / (double)SingleKeys:N2} | {batched / (double)(batches * Batch):N3} | {shares.Min():N2}× and {shares.Max():N2}× "
            + $"| {moved:N0} | {join:N0} | {left:N0} | {stop:N0} | {wrong} |";
    }

    private static double[] SharesOf(Silo[] silos)
    {
        var keys = Enumerable.Range(0, SpreadKeys).CountBy(key => Client.Buckets.ShardNumber.Of(Slow.Id, $"user-{key}")).ToArray();
        return Array.ConvertAll(silos, silo =>
            keys.Where(shard => silo.Get<OwnedBuckets>().Shards[shard.Key].State == ShardState.Open)
                .Sum(shard => shard.Value) * (double)silos.Length / SpreadKeys);
    }

    private static async Task<List<Decision>> AskAsync(IThrottle throttle, int first, int batches)
    {
        var decisions = new List<Decision>();
        foreach (var keys in Enumerable.Range(first, batches * Batch).Chunk(Batch))
        {
            decisions.AddRange(await throttle.ReserveEachAsync([.. keys.Select(RequestOf)]));
        }

        return decisions;
    }

    private async Task<long> CallsOfAsync(string[] methods, Func<Task> act)
    {
        (_counted, _calls) = (methods, 0);
        await act();
        return _calls;
    }

    private Task SettleAsync()
    {
        var settled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _cluster.Timeline.Add(_cluster.Timeline.Now + Settling, "the shards have settled", settled.SetResult);
        return settled.Task;
    }
}
