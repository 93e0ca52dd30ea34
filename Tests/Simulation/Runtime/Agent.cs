using Throttle.Client.Rules;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Usage;
using Throttle.Grains.Hosting;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Membership;
using Throttle.Grains.Outages;
using Throttle.Grains.Ownership;
using Throttle.Grains.Queues;
using Throttle.Grains.Regions;
using Throttle.Grains.Reports;
using Throttle.Grains.Routing;
using Throttle.Grains.Shards;

namespace Throttle.Tests.Simulation.Runtime;

/// <summary>
/// Answers the calls of other silos as <see cref="SiloAgent"/> does. That class can only be created by Orleans, and passes each call on like this.
/// </summary>
internal sealed class Agent(
    ClusterLosses losses, ClockWatch clock, ClusterRules rules, OwnedBuckets buckets, BatchAnswers answers, ShardHomes homes, SiloReports reports,
    RegionReporter region, HandOver handOver, QueueMemory queues, ShardHost host,
    SiloMemory memory, TwinGuard twins, LateReplies late, SiloAgents agents, StoreComparison store, FaultWatch faults,
    DeclaredRules declared) : ISiloAgent
{
    public Task GoodbyeAsync(SiloAddress silo)
    {
        losses.HearGoodbye(silo);
        faults.OpenCircuits();
        return Task.CompletedTask;
    }

    public async Task<bool> PassGoodbyeAsync(SiloAddress silo, SiloAddress[] listeners)
    {
        await agents.TellGoodbyeAsync(silo, listeners, CancellationToken.None);
        return true;
    }

    public Task<bool> CheckStoreAsync() => store.WorksAsync();

    public Task<bool> AnnounceStopAsync(SiloAddress silo) => Task.FromResult(handOver.HearStop(silo));

    public Task<int> CountArrivalsAsync(SiloAddress silo) => Task.FromResult(handOver.ArrivalsFrom(silo));

    public Task<bool> ExcludeAsync(SiloAddress silo)
    {
        homes.Exclude(silo);
        return Task.FromResult(true);
    }

    public Task<bool?> ConsentAsync(int shard, SiloAddress opener, MembershipVersion members) => host.ConsentAsync(shard, opener, members);

    public Task<ShardPage?> TakePageAsync(int shard, SiloAddress opener, long acknowledged) =>
        host.TakePageAsync(shard, opener, acknowledged);

    public Task<bool?[]> ConsentEachAsync(int[] shards, SiloAddress opener, MembershipVersion members) =>
        host.ConsentEachAsync(shards, opener, members);

    public Task<ShardPage?[]> TakePagesAsync(int[] shards, SiloAddress opener, long[] acknowledged) =>
        host.TakePagesAsync(shards, opener, acknowledged);

    public Task<ShardList> ListShardsAsync() => Task.FromResult(host.List());

    public Task<bool> OpenShardsAsync(int[] shards) => Task.FromResult(host.Open(shards));

    public Task<ShardMoves> GetMovesAsync(long since) => Task.FromResult(host.GetMoves(since));

    public Task<GrainAddress[]> FindActivationsAsync(GrainId grain) => Task.FromResult(twins.Find(grain));

    public Task<LossReport> GetLossesAsync() => Task.FromResult(memory.Report());

    public Task<SiloTime> GetTimeAsync(long callersNowTicks, int caller)
    {
        clock.Hear(callersNowTicks, caller);
        return Task.FromResult(clock.Read());
    }

    public Task<long> GetRulesVersionAsync() => Task.FromResult(rules.Current.Version);

    public Task<DeclarationWire?> GetDeclarationAsync(string callersId) => Task.FromResult<DeclarationWire?>(declared.Describe(callersId));

    public Task<RuleSetWire?> PassRulesAsync(long version, long overridesVersion) => rules.PassRulesAsync(version, overridesVersion);

    public Task<OverridePagesWire?> PassOverridesAsync(long after) => rules.PassOverridesAsync(after);

    public Task<bool> EnsureOverridesAsync(long version) => rules.EnsureOverridesAsync(version);

    public async Task<string[]> ListBucketsAsync(string ruleId, string? after, int limit)
    {
        await memory.Restored;
        return buckets.KeysOf(ruleId, after, Math.Clamp(limit, 1, IBucketList.MaxPage));
    }

    public Task<string[]> ListDeadLetterKeysAsync(string ruleId, string? after) => Task.FromResult(queues.ListDeadLetterKeys(ruleId, after));

    public ValueTask<BucketReply[]> AskEachAsync(BatchWire batch, TimeSpan patience, long callersNowTicks, int caller)
    {
        clock.Hear(callersNowTicks, caller);
        return answers.AskAsync(batch, patience);
    }

    public Task<BucketReply> GetLateReplyAsync(Guid id) => late.GetAsync(id);

    public Task<SiloDetailsWire?> GetDetailsAsync() => Task.FromResult<SiloDetailsWire?>(reports.Describe());

    public Task<SeriesWire?> GetSeriesAsync(string? ruleId, int slotSeconds, long first, int count) =>
        Task.FromResult(reports.ReadSeries(new(ruleId, slotSeconds, first, count)));

    public Task<TopWire?> GetTopAsync(string? ruleId, int outcome, int most) => Task.FromResult(reports.ReadTop(ruleId, (UsageOutcome)outcome, most));

    public Task<RefusalsWire?> GetRefusalsAsync(string? ruleId, string? key, long second) => Task.FromResult(reports.ReadRefusals(ruleId, key, second));

    public Task<DecisionWire[]?> WatchAsync(string ruleId, string key) => Task.FromResult(reports.Watch(ruleId, key));

    public async Task<string[]> FindCustomerAsync(string value, string? attribute, string[][]? formerKeys)
    {
        // A silo is active before it has fetched the rules.
        await rules.Ready;
        await memory.Restored;
        return await SiloErasure.FindAsync(buckets, new(rules.Current, value, attribute, new(formerKeys)));
    }

    public async Task ForgetCustomerAsync(string value, string? attribute, string[][]? formerKeys)
    {
        await rules.Ready;
        var customer = new CustomerKeys(rules.Current, value, attribute, new(formerKeys));
        reports.Monitor?.Erase(customer.Has);
        await Task.WhenAll(region.EraseAsync(customer.Has), SiloErasure.DropRowsAsync(buckets, customer));
    }
}
