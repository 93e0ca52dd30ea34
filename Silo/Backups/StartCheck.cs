using Throttle.Grains.Storage;
using Throttle.Grains.Upkeep;
using Throttle.Server.Hosting;
using Throttle.Silo.Stores;

namespace Throttle.Silo.Backups;

/// <summary>Ends the start of a silo whose store would make it answer with wrong balances or wrong rules.</summary>
internal sealed class StartCheck(IRecords? records, RecordCodec codec, TimeSpan patience, bool hasRuleFile) : ILifecycleParticipant<ISiloLifecycle>
{
    public void Participate(ISiloLifecycle lifecycle)
    {
        lifecycle.Subscribe(nameof(StartCheck), ServiceLifecycleStage.RuntimeInitialize - 1, token => CheckAsync(FaultOfAsync, token));

        // An import writes its marker and then looks for silos. The silo has written its row by this stage, so one of the two sees the other.
        lifecycle.Subscribe(nameof(StartCheck), ServiceLifecycleStage.AfterRuntimeGrainServices + 1, token => CheckAsync((store, _) => FindImportAsync(store), token));
    }

    private static async Task<string?> FindImportAsync(IRecords store) =>
        await store.ReadAsync(StoreImport.Unfinished).ConfigureAwait(false) is null ? null : StoreImport.UnfinishedFault;

    /// <summary>Whether a store without rules has buckets, and no running silo that brings the rules back.</summary>
    private static async Task<bool> HasLostRulesAsync(IRecords store, CancellationToken cancellationToken)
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

    private async Task CheckAsync(Func<IRecords, CancellationToken, Task<string?>> findFault, CancellationToken cancellationToken)
    {
        for (var began = TimeProvider.System.GetTimestamp(); records is not null;)
        {
            try
            {
                if (await findFault(records, cancellationToken).ConfigureAwait(false) is { } fault)
                {
                    throw new ServerStartException([fault]);
                }

                return;
            }
            catch (StoreRefusedException e)
            {
                throw new ServerStartException([e.Message]);
            }
            catch (IOException) when (TimeProvider.System.GetElapsedTime(began) < patience)
            {
                // A starting silo waits for its store.
                await Task.Delay(TimeSpan.FromSeconds(1), TimeProvider.System, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private async Task<string?> FaultOfAsync(IRecords store, CancellationToken cancellationToken)
    {
        if (await FindImportAsync(store).ConfigureAwait(false) is { } import)
        {
            return import;
        }

        var needed = await Task.WhenAll(RecordNames.OverridePages.Prepend(RecordNames.Rules).Select(store.ReadAsync)).ConfigureAwait(false);
        if (Array.Find(needed, raw => raw is not null && !codec.IsReadable(raw)) is { } bad)
        {
            return JsonRecords.IsJson(bad)
                ? $"The stored record '{bad.Name.State}' is JSON from an own silo, and servers read only Orleans' binary format. "
                    + "Stop all silos, convert the store with 'throttle export' and 'throttle import --replace', and give own silos the OrleansGrainStorageSerializer."
                : $"The stored record '{bad.Name.State}' is damaged, or is from a newer version of Throttle. "
                    + "Restore a backup with 'throttle import', or remove the record with 'throttle salvage'.";
        }

        if (needed[0] is not null || !await HasLostRulesAsync(store, cancellationToken).ConfigureAwait(false))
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
}
