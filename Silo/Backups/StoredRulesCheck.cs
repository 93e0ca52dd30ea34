using Throttle.Grains.Storage;
using Throttle.Grains.Stores;
using Throttle.Grains.Upkeep;
using Throttle.Silo.Stores;

namespace Throttle.Silo.Backups;

/// <summary>Checks that a starting server can use the rules of its store, or that the store is new.</summary>
internal sealed class StoredRulesCheck(IRecords store, RecordCodec codec, bool hasRuleFile)
{
    /// <inheritdoc cref="StoreSetup.CheckRulesAsync"/>
    public async Task<string?> FindFaultAsync(RawRecord? rules, CancellationToken cancellationToken)
    {
        if (rules is not null && JsonRecords.IsJson(rules))
        {
            return "The stored rules are JSON from an own silo, and servers write only Orleans' binary format. Stop all silos, convert "
                + "the store with 'throttle export' and 'throttle import --replace', and give own silos AddThrottleRedisStorage.";
        }

        if (rules is not null || !await HasLostRulesAsync(cancellationToken).ConfigureAwait(false))
        {
            return null;
        }

        if (!hasRuleFile)
        {
            return "The store holds buckets, but has lost its rules. Run 'throttle salvage' and then name your rule file with --rules, "
                + "or restore a backup with 'throttle import'.";
        }

        // The rule file becomes version 1, although the buckets have followed later ones.
        var floor = new VersionFloor();
        await foreach (var page in store.PagesAsync(null, cancellationToken).ConfigureAwait(false))
        {
            floor.Add(page, codec);
        }

        await floor.WriteAsync(store, codec).ConfigureAwait(false);
        return null;
    }

    /// <summary>Whether a store without rules has buckets, and no running silo that brings the rules back.</summary>
    private async Task<bool> HasLostRulesAsync(CancellationToken cancellationToken)
    {
        try
        {
            return (store is not SharedStore shared || await shared.RollCall.CountRecentAsync().ConfigureAwait(false) == 0)
                && await store.HasAnyAsync(new(RecordNames.Bucket, RecordNames.TokenGrain, ""), cancellationToken).ConfigureAwait(false);
        }
        catch (StoreRefusedException)
        {
            // A server can run without the right to scan, and warns of it.
            return false;
        }
    }
}
