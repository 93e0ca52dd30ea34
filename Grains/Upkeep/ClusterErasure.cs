using Throttle.Core.Audit;
using Throttle.Core.Failures;
using Throttle.Core.Regions;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Membership;
using Throttle.Grains.Ownership;
using Throttle.Grains.Queues;
using Throttle.Grains.Shards;
using Throttle.Grains.Snapshots;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Upkeep;

/// <summary>Erases a customer from a cluster. It searches the silos and the store, and lets the owner of each record delete it.</summary>
internal sealed class ClusterErasure(
    SiloContext context, SiloAgents agents, Func<SiloAddress, ISiloAgent> agentOf, HostMembership hosts, HostSearch search, RecordCodec codec,
    SnapshotStore snapshots, IRecords? records = null, IPeerExchange? region = null) : IErasure
{
    private const int AtOnce = 32;
    private const int MostAttempts = 3;

    // A silo can have millions of buckets to search.
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    public async Task<ErasureResult> EraseAsync(CustomerKeys customer, IReadOnlyList<KeyOverride> overrides, bool isDryRun, CancellationToken cancellationToken)
    {
        var keys = new HashSet<string>(StringComparer.Ordinal);
        for (var attempt = 1; ; attempt++)
        {
            var (members, pages) = (hosts.CurrentSnapshot.Version, new List<RawRecord>());
            try
            {
                // The silos come first: a bucket that leaves memory during the search has a record by then.
                keys.UnionWith(await SearchSilosAsync(customer, cancellationToken).ConfigureAwait(false));
                await (records is null ? GuessAsync(customer, keys) : SearchAsync(records, customer, keys, pages, cancellationToken)).ConfigureAwait(false);
                var own = keys.Where(key => SiloErasure.Has(customer, key));
                var warning = isDryRun ? null : await EraseAsync(customer, overrides, own, pages).ConfigureAwait(false);
                return new([.. keys.Select(SiloErasure.NameOf)], warning ?? WarnOfGuessing(customer));
            }
            catch (Exception e) when (!cancellationToken.IsCancellationRequested)
            {
                // A silo that ends breaks the calls to it. No step does harm twice.
                if (attempt == MostAttempts || hosts.CurrentSnapshot.Version == members)
                {
                    var reason = e is IOException ? FailureReason.Storage : FailureReason.OwnerUnreachable;
                    throw new FailureException(Failure.TryParse(e.Message) ?? context.Failures.Tell(reason, "An erasure", e));
                }
            }
        }
    }

    private string? WarnOfGuessing(CustomerKeys customer) => records is null && customer.Rules.Rules.Any(rule => rule.IsPersisted())
        ? "The storage cannot be searched, so an idle bucket is found only if the value is its whole key under a present rule."
        : null;

    private async Task<IEnumerable<string>> SearchSilosAsync(CustomerKeys customer, CancellationToken cancellationToken)
    {
        var (keys, silent) = await search.FindAsync(
            agent => agent.FindCustomerAsync(customer.Value, customer.Attribute, customer.Former?.Rows), Patience, cancellationToken).ConfigureAwait(false);
        return silent is [var first, ..]
            ? throw new SiloUnavailableException($"The silo {first} does not answer, or is still handing its buckets over.")
            : keys.Where(key => SiloErasure.MayHave(customer, key));
    }

    private async Task SearchAsync(IRecords store, CustomerKeys customer, HashSet<string> keys, List<RawRecord> pages, CancellationToken cancellationToken)
    {
        await foreach (var page in store.ScanAllAsync(null, cancellationToken).ConfigureAwait(false))
        {
            var own = page.Records.Where(raw => raw.Name.IsOfBucket() && SiloErasure.MayHave(customer, raw.Name.Key)).ToList();
            var indexed = page.Records.Where(raw => raw.Name.State == RecordNames.WorkIndex)
                .SelectMany(raw => (codec.Read(raw) as WorkIndexRecord)?.Queues ?? []);
            keys.UnionWith(own.Select(raw => raw.Name.Key).Concat(indexed.Where(queue => SiloErasure.MayHave(customer, queue))));
            pages.AddRange(own.Where(raw => raw.Name.IsPage() && SiloErasure.Has(customer, raw.Name.Key)).Select(raw => raw with { Value = [] }));
            pages.AddRange(page.Leftovers.Where(raw => raw.Name.IsOfBucket() && SiloErasure.Has(customer, raw.Name.Key)));
        }
    }

    /// <summary>Looks for the value as a whole key of each rule, in a store that cannot be scanned.</summary>
    private async Task GuessAsync(CustomerKeys customer, HashSet<string> keys)
    {
        foreach (var name in customer.Rules.Rules.Select(rule => RecordNames.OfBucket(rule, rule.NormalizeKey(customer.Value))).Where(name => SiloErasure.Has(customer, name.Key)))
        {
            if (await ExistsAsync<BucketRecord>(name).ConfigureAwait(false) || await ExistsAsync<WorkRecord>(name with { State = RecordNames.Work }).ConfigureAwait(false))
            {
                keys.Add(name.Key);
            }
        }
    }

    private async Task<bool> ExistsAsync<T>(RecordName name)
        where T : class, new() =>
        await new RecordStore<T>(context.Storage, name.State, name.GrainId, static (_, _) => false).ReadAsync().ConfigureAwait(false) is not null;

    private async Task RemoveAllLayersAsync(KeyOverride stored)
    {
        KeyOverride? removed;
        do
        {
            removed = await context.Rules.RemoveOverrideAsync(stored.Rule, stored.Key, null, CancellationToken.None).ConfigureAwait(false);
        }
        while (removed is { Then.Count: > 0 });
    }

    /// <returns>A warning, or null.</returns>
    private async Task<string?> EraseAsync(CustomerKeys customer, IReadOnlyList<KeyOverride> overrides, IEnumerable<string> keys, List<RawRecord> pages)
    {
        foreach (var stored in overrides)
        {
            await RemoveAllLayersAsync(stored).ConfigureAwait(false);
        }

        // The counts for regions go first, from the silos and then from the grain to which these report. A late charge would bring a bucket back.
        var (grains, value, attribute, former) = (context.Grains, customer.Value, customer.Attribute, customer.Former?.Rows);
        await Task.WhenAll(agents.ActiveSilos.Select(silo => agentOf(silo).ForgetCustomerAsync(value, attribute, former))).ConfigureAwait(false);
        if (region is not null)
        {
            await EraseFromAsync(grains.GetGrain<IRegionGrain>(IRegionGrain.Key), former).ConfigureAwait(false);
        }

        // A rule may have been a queue at one time and not at another. A bucket is erased whole, so it needs no former keys.
        var buckets = keys.SelectMany(key => new IAddressable[] { grains.GetGrain<ITokenBucketGrain>(key), grains.GetGrain<ILeakyBucketGrain>(key) });
        foreach (var some in buckets.Chunk(AtOnce))
        {
            await Task.WhenAll(some.Select(bucket => EraseFromAsync(bucket, formerKeys: null))).ConfigureAwait(false);
        }

        if (context.Rules.Overrides.AllPast().Any(past => customer.HasPattern(past.Value.Rule, past.Value.Key)))
        {
            await EraseFromAsync(grains.GetGrain<IRuleGrain>(IRuleGrain.Key), former).ConfigureAwait(false);
        }

        await EraseFromAsync(grains.GetGrain<IAuditGrain>(IAuditGrain.Key), former).ConfigureAwait(false);
        await EraseFromAsync(grains.GetGrain<IAnswerGrain>(IAnswerGrain.Edits), former).ConfigureAwait(false);

        // The search has waited for the restore, but the deletion of the snapshots may not have ended.
        if (snapshots.IsLasting)
        {
            await snapshots.DeleteAllAsync(CancellationToken.None).ConfigureAwait(false);
        }

        // Only the pages that a crash has orphaned remain, and the provider's leftovers.
        await (records?.DeleteAllAsync(pages) ?? Task.CompletedTask).ConfigureAwait(false);
        return records is not null && !await records.ScrubAsync().ConfigureAwait(false)
            ? "Another program reads the database, so its log file still has the erased bytes. The server removes them within about a minute after that read."
            : null;

        Task EraseFromAsync(IAddressable grain, string[][]? formerKeys) => grain.AsReference<IErasableGrain>().EraseAsync(value, attribute, formerKeys);
    }
}
