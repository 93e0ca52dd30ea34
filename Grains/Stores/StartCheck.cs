using Microsoft.Extensions.Logging;
using Throttle.Core.Limiters;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Rules;
using Throttle.Grains.Storage;
using Throttle.Grains.Upkeep;

namespace Throttle.Grains.Stores;

/// <summary>Ends the start of a silo whose store would make it answer with wrong balances or wrong rules.</summary>
internal sealed partial class StartCheck(StoreSetup setup, RecordCodec codec, ILogger<StartCheck> log)
{
    public const string UnfinishedImport = "An import into the store has not finished. Repeat 'throttle import' with the same file.";

    public Task CheckStoreAsync(CancellationToken cancellationToken) => CheckAsync(FaultOfAsync, cancellationToken);

    public Task CheckImportAsync(CancellationToken cancellationToken) =>
        CheckAsync((store, _) => FindImportAsync(store), cancellationToken);

    private static async Task<string?> FindImportAsync(IRecords store) =>
        await store.ReadAsync(RecordNames.Import).ConfigureAwait(false) is null ? null : UnfinishedImport;

    private static string? FindZoneFault(RuleSetWire rules)
    {
        try
        {
            rules.ToRuleSet();
            return null;
        }
        catch (Exception e)
        {
            return FixedWindowSpec.IsZoneFault(e.Message) ? e.Message : null;
        }
    }

    private async Task CheckAsync(Func<IRecords, CancellationToken, Task<string?>> findFault, CancellationToken cancellationToken)
    {
        var began = TimeProvider.System.GetTimestamp();
        for (var attempt = 0; ; attempt++)
        {
            try
            {
                // The check runs before the silo watches its store, so it bypasses the circuit breaker.
                if (await findFault(setup.Records, cancellationToken).ConfigureAwait(false) is { } fault)
                {
                    throw new OrleansConfigurationException(fault);
                }

                return;
            }
            catch (StoreRefusedException e)
            {
                throw new OrleansConfigurationException(e.Message);
            }
            catch (IOException e) when (TimeProvider.System.GetElapsedTime(began) < setup.StartTimeout)
            {
                if (attempt == 0)
                {
                    LogWaiting(log, e.Message, (long)setup.StartTimeout.TotalSeconds);
                }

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
        if (await setup.CheckRulesAsync(needed[0], cancellationToken).ConfigureAwait(false) is { } fault)
        {
            return fault;
        }

        if (needed[0] is { } stored && codec.Read(stored) is RulesRecord { Rules: { } rules } && FindZoneFault(rules) is { } zone)
        {
            return $"The stored rules are intact, but this machine cannot use them. {zone}";
        }

        if (Array.Find(needed, raw => raw is not null && !codec.IsReadable(raw)) is { } bad)
        {
            return $"The stored record '{bad.Name.State}' is damaged, or is from a newer version of Throttle. "
                + "Restore a backup with 'throttle import', or remove the record with 'throttle salvage'.";
        }

        return null;
    }

    [LoggerMessage(1, LogLevel.Warning, "{Problem} The start waits for up to {Seconds} s")]
    private static partial void LogWaiting(ILogger log, string problem, long seconds);
}
