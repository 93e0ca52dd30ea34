using Microsoft.Extensions.Logging;
using Throttle.Core.Failures;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;

namespace Throttle.Client.Rules;

/// <content>The cluster's overrides. They are followed together with the rules, but only the pages that have changed are fetched.</content>
public sealed partial class ClusterRules
{
    private readonly Lock _taking = new();
    private readonly Dictionary<int, OverridePageWire> _pages = [];
    private long _overridesVersion;

    /// <inheritdoc/>
    public KeyOverrides Overrides { get; private init; } = new();

    /// <inheritdoc cref="Rules.LeftRecords"/>
    internal LeftRecords LeftRecords { get; } = new();

    /// <inheritdoc cref="Rules.MemorySince"/>
    internal MemorySince MemorySince { get; } = new();

    /// <inheritdoc/>
    /// <remarks>The call returns when this process and the silos have the override. Other clients learn about it by their long polls.</remarks>
    public ValueTask<KeyOverride?> SetOverrideAsync(KeyOverride value, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(value);
        value = value.StoredFor(Current);

        Overrides.MakeRoomFor(value, TimeProvider.System.GetUtcNow().UtcTicks);
        return ChangeOverrideAsync(value.Rule, value.Key, OverrideWire.From(value), cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask<KeyOverride?> RemoveOverrideAsync(string rule, string key, EditNote? note = null, CancellationToken cancellationToken = default) =>
        await ChangeOverrideAsync(rule, key, null, cancellationToken).ConfigureAwait(false)
        ?? (_known?.Set is { } set && KeyPattern.Normalize(set, rule, key) is var normal && normal != key
            ? await ChangeOverrideAsync(rule, normal, null, cancellationToken).ConfigureAwait(false)
            : null);

    /// <summary>Fetches the overrides now, unless this version of them is known.</summary>
    /// <returns>True.</returns>
    internal async Task<bool> EnsureOverridesAsync(long version)
    {
        await (Volatile.Read(ref _overridesVersion) < version ? FetchOverridesAsync(CancellationToken.None) : Task.CompletedTask).ConfigureAwait(false);
        return true;
    }

    private async ValueTask<KeyOverride?> ChangeOverrideAsync(string rule, string key, OverrideWire? value, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            var before = await Grain.SetOverrideAsync(value?.Rule ?? _known?.Set.BucketsIdOf(rule) ?? rule, key, value, cancellationToken).ConfigureAwait(false);
            await FetchOverridesAsync(cancellationToken).ConfigureAwait(false);
            return before?.ToOverride();
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            throw new FailureException(_failures.Tell(FailureReason.OwnerUnreachable, IRuleGrain.Key, e));
        }
    }

    /// <summary>Fetches the pages that have changed. If the cluster has lost its overrides, it is given those that are known here.</summary>
    private async Task FetchOverridesAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            var known = Volatile.Read(ref _overridesVersion);
            var changed = await Grain.GetOverridesAsync(known, cancellationToken).ConfigureAwait(false);
            if (changed.Version < known)
            {
                LogOfferedOverrides(_log, changed.Version, known);
                await Grain.OfferOverridesAsync(KnownPages(), cancellationToken).ConfigureAwait(false);
                return;
            }

            Take(changed.Pages);
            if (Volatile.Read(ref _overridesVersion) >= changed.Version)
            {
                return;
            }
        }
    }

    private OverridePageWire[] KnownPages()
    {
        lock (_taking)
        {
            return [.. _pages.Values];
        }
    }

    private void Take(OverridePageWire[] pages)
    {
        lock (_taking)
        {
            foreach (var page in pages.Where(page => page.Version > (_pages.GetValueOrDefault(page.Number)?.Version ?? 0)))
            {
                LeftRecords.Take(_pages.GetValueOrDefault(page.Number)?.StoredUntil, page.StoredUntil);
                MemorySince.Take(_pages.GetValueOrDefault(page.Number)?.Overrides ?? [], page.Overrides);
                Take(_pages.GetValueOrDefault(page.Number), page);
                _pages[page.Number] = page;
            }

            // This comes last: a thread that sees the version must also see its overrides.
            Volatile.Write(ref _overridesVersion, pages.Select(page => page.Version).Append(_overridesVersion).Max());
        }
    }

    private void Take(OverridePageWire? before, OverridePageWire page)
    {
        var present = page.Overrides.ToLookup(one => (one.Rule, one.Key));
        var past = (page.Past ?? []).ToLookup(one => (one.Rule, one.Key));
        OverrideWire[] all = [.. before?.Overrides ?? [], .. before?.Past ?? [], .. page.Overrides, .. page.Past ?? []];
        foreach (var name in all.Select(one => (one.Rule, one.Key)).Distinct())
        {
            try
            {
                Overrides.Put(name.Rule, name.Key, present[name].LastOrDefault()?.ToDated(), [.. past[name].Select(one => one.ToDated())]);
            }
            catch (FormatException e)
            {
                LogUnreadableOverride(_log, e, name.Rule, name.Key);
            }
        }
    }

    [LoggerMessage(6, LogLevel.Warning, "The cluster has lost its overrides: it is at version {Theirs}, and is given version {Ours}")]
    private static partial void LogOfferedOverrides(ILogger log, long theirs, long ours);

    [LoggerMessage(7, LogLevel.Error, "The override of rule {Rule} for {Key} cannot be read by this version of Throttle, and is not in force here")]
    private static partial void LogUnreadableOverride(ILogger log, Exception reason, string rule, string key);
}
