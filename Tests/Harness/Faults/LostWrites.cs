using Throttle.Grains.Storage;
using Throttle.Grains.Upkeep;
using Throttle.Silo;
using Throttle.Silo.Stores;

namespace Throttle.Tests.Harness.Faults;

/// <summary>Counts acknowledged writes that the store lacks. Each key is asked once under a quota, so no later write restores its record.</summary>
internal static class LostWrites
{
    /// <summary>The new keys per second.</summary>
    public const int Rate = 20;

    /// <summary>The rule for these keys, as a further line of a rule file.</summary>
    public const string Rule = "\n  - { id: once, key: [once], limit: { algorithm: sliding-log, limit: 1, window: 30d }, on-error: deny }";

    private const string Name = "once";

    /// <summary>More keys than any run asks for.</summary>
    public static IReadOnlyList<LoadKey> Keys { get; } = [.. Enumerable.Range(0, Rate * 1_000).Select(user => new LoadKey(Name, $"{user}", IsBusy: false))];

    public static async Task<int> CountAsync(FaultCluster cluster, IEnumerable<Ask> asks)
    {
        var options = cluster.StoreOption is ["--redis", var text] ? new MemberOptions { Redis = text } : new() { Postgres = cluster.StoreOption[1] };
        await using var store = await SharedStore.ConnectAsync(options.Store!, options.ServiceId, mayCreate: false, CancellationToken.None);
        var names = asks.Where(ask => ask.Outcome == Outcome.Granted).Select(ask => new RecordName(RecordNames.Bucket, RecordNames.TokenGrain, $"{Name}/{ask.Key.User}"));
        return (await Task.WhenAll(names.Select(store.ReadAsync))).Count(record => record is null);
    }
}
