using Orleans.Services;
using Throttle.Core.Usage;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Ownership;

namespace Throttle.Grains.Membership;

/// <summary>The calls that silos make to one another. The interface's full name is part of its address on the wire.</summary>
[Alias("throttle.ISiloAgent")]
internal interface ISiloAgent : IGrainService
{
    /// <summary>Tells this silo that another one leaves and has handed over all buckets that it kept in memory.</summary>
    [Alias("Goodbye")]
    Task GoodbyeAsync(SiloAddress silo);

    /// <summary>Makes this silo pass a goodbye on to silos that the leaving one has not reached.</summary>
    /// <returns>True.</returns>
    [Alias("PassGoodbye")]
    Task<bool> PassGoodbyeAsync(SiloAddress silo, SiloAddress[] listeners);

    /// <summary>Finds out whether the store works for this silo.</summary>
    [Alias("CheckStore")]
    Task<bool> CheckStoreAsync();

    /// <inheritdoc cref="HandOver.HearStop"/>
    [Alias("AnnounceStop")]
    Task<bool> AnnounceStopAsync(SiloAddress silo);

    /// <summary>Returns the number of buckets in memory that a stopping silo has handed over to this one.</summary>
    [Alias("CountArrivals")]
    Task<int> CountArrivalsAsync(SiloAddress silo);

    /// <summary>Tells this silo to move no more buckets to one that is about to stop.</summary>
    /// <returns>True.</returns>
    [Alias("Exclude")]
    Task<bool> ExcludeAsync(SiloAddress silo);

    /// <summary>Asks whether a shard may open on another silo. After its consent, this one registers no further key of the shard.</summary>
    /// <param name="shard">The number of the shard.</param>
    /// <param name="opener">The other silo.</param>
    /// <param name="members">The version of the members whose hosts it asks.</param>
    /// <returns>Whether the opener must take pages from this silo; null for a refusal.</returns>
    /// <remarks>Only silos of 0.4.0 send this call and the next one.</remarks>
    [Alias("Consent")]
    Task<bool?> ConsentAsync(int shard, SiloAddress opener, MembershipVersion members);

    /// <summary>Closes a shard on this silo, and returns the next page of its buckets. Call it only after all hosts have consented.</summary>
    /// <param name="shard">The number of the shard.</param>
    /// <param name="opener">The other silo.</param>
    /// <param name="acknowledged">The id of the page that the opener has received last, or <see cref="ShardPage.None"/>.</param>
    /// <returns>Null if the opener must begin again.</returns>
    [Alias("TakePage")]
    Task<ShardPage?> TakePageAsync(int shard, SiloAddress opener, long acknowledged);

    /// <summary>Like <see cref="ConsentAsync"/>, for several shards.</summary>
    [Alias("ConsentEach")]
    Task<bool?[]> ConsentEachAsync(int[] shards, SiloAddress opener, MembershipVersion members);

    /// <summary>Like <see cref="TakePageAsync"/>, for several shards.</summary>
    [Alias("TakePages")]
    Task<ShardPage?[]> TakePagesAsync(int[] shards, SiloAddress opener, long[] acknowledged);

    /// <summary>Returns the shards of this silo.</summary>
    [Alias("ListShards")]
    Task<ShardList> ListShardsAsync();

    /// <summary>Begins to open shards on this silo, together. Their pages share messages, so a shard with buckets comes alone.</summary>
    /// <returns>False if the silo has stopped.</returns>
    [Alias("OpenShards")]
    Task<bool> OpenShardsAsync(int[] shards);

    /// <summary>Returns the shards whose buckets have moved to or from this silo.</summary>
    /// <param name="since">The <see cref="ShardMoves.Latest"/> of an earlier answer; <see cref="long.MaxValue"/> in the first call.</param>
    [Alias("GetMoves")]
    Task<ShardMoves> GetMovesAsync(long since);

    /// <summary>Returns the activation of a grain on this silo, or none; see <see cref="Hosting.TwinGuard"/>.</summary>
    [Alias("FindActivations")]
    Task<GrainAddress[]> FindActivationsAsync(GrainId grain);

    /// <summary>Returns what this silo knows about silos that left.</summary>
    [Alias("GetLosses")]
    Task<LossReport> GetLossesAsync();

    /// <summary>Returns the time on this silo.</summary>
    /// <param name="callersNowTicks">
    /// The time of an active caller, with which this silo catches up; otherwise 0. Version 0.4.0 omits and ignores it.
    /// </param>
    /// <param name="caller">The consistent hash code of the caller's address, if it sends its time.</param>
    [Alias("GetTime")]
    Task<SiloTime> GetTimeAsync(long callersNowTicks, int caller);

    /// <summary>Returns the version of the rules that this silo applies.</summary>
    [Alias("GetRulesVersion")]
    Task<long> GetRulesVersionAsync();

    /// <summary>Returns the rules that this silo declares.</summary>
    /// <param name="callersId">The fingerprint of the caller's own declaration.</param>
    [Alias("GetDeclaration")]
    Task<DeclarationWire?> GetDeclarationAsync(string callersId);

    /// <summary>Calls <see cref="IRuleGrain.WatchAsync"/> for a silo that may not reach the rule grain.</summary>
    [Alias("PassRules")]
    Task<RuleSetWire?> PassRulesAsync(long version, long overridesVersion);

    /// <summary>Calls <see cref="IRuleGrain.GetOverridesAsync"/> for a silo that may not reach the rule grain.</summary>
    [Alias("PassOverrides")]
    Task<OverridePagesWire?> PassOverridesAsync(long after);

    /// <summary>Makes this silo apply the overrides of a version, or newer ones.</summary>
    /// <returns>True.</returns>
    [Alias("EnsureOverrides")]
    Task<bool> EnsureOverridesAsync(long version);

    /// <summary>Returns the first keys of a rule's buckets on this silo, in order.</summary>
    /// <param name="ruleId">The rule's id.</param>
    /// <param name="after">Only keys after this one are returned; null starts at the first key.</param>
    /// <param name="limit">The most keys to return, 1 to <see cref="Core.Local.IBucketList.MaxPage"/>.</param>
    [Alias("ListBuckets")]
    Task<string[]> ListBucketsAsync(string ruleId, string? after, int limit);

    /// <summary>Returns the first keys of a rule that have dead letters in the memory of this silo; see <see cref="IDeadLetterGrain.ListKeysAsync"/>.</summary>
    [Alias("ListDeadLetterKeys")]
    Task<string[]> ListDeadLetterKeysAsync(string ruleId, string? after);

    /// <summary>Asks buckets that are expected on this silo; see <see cref="IBatchGrain.AskEachAsync"/>.</summary>
    /// <remarks>The caller's time works as in <see cref="GetTimeAsync"/>.</remarks>
    [Alias("AskEach")]
    ValueTask<BucketReply[]> AskEachAsync(BatchWire batch, TimeSpan patience, long callersNowTicks, int caller);

    /// <inheritdoc cref="ILateReplyGrain.GetLateReplyAsync"/>
    [Alias("GetLateReply")]
    Task<BucketReply> GetLateReplyAsync(Guid id);

    /// <summary>Tells how this silo works.</summary>
    [Alias("GetDetails")]
    Task<SiloDetailsWire?> GetDetailsAsync();

    /// <summary>Returns the decisions of this silo over time; null if it does not remember them. See <see cref="SeriesQuery"/>.</summary>
    [Alias("GetSeries")]
    Task<SeriesWire?> GetSeriesAsync(string? ruleId, int slotSeconds, long first, int count);

    /// <summary>Returns the keys with the most decisions of one kind; null if the silo does not remember them.</summary>
    /// <param name="ruleId">Only this rule; null for all.</param>
    /// <param name="outcome">A <see cref="UsageOutcome"/>.</param>
    /// <param name="most">The most keys of each rule, 1 or more.</param>
    [Alias("GetTop")]
    Task<TopWire?> GetTopAsync(string? ruleId, int outcome, int most);

    /// <summary>Returns refusals of one second; null if the silo does not remember them. See <see cref="DecisionMonitor.ReadRefusals"/>.</summary>
    [Alias("GetRefusals")]
    Task<RefusalsWire?> GetRefusalsAsync(string? ruleId, string? key, long second);

    /// <summary>Watches a key, and returns its last decisions on this silo; null if the silo does not remember them.</summary>
    [Alias("Watch")]
    Task<DecisionWire[]?> WatchAsync(string ruleId, string key);

    /// <summary>Returns the grain keys on this silo that may be a customer's; see <see cref="Storage.IErasableGrain.EraseAsync"/>.</summary>
    [Alias("FindCustomer")]
    Task<string[]> FindCustomerAsync(string value, string? attribute, string[][]? formerKeys);

    /// <summary>Removes a customer's keys from this silo's recent decisions, and from its counts for other regions.</summary>
    [Alias("ForgetCustomer")]
    Task ForgetCustomerAsync(string value, string? attribute, string[][]? formerKeys);
}
