using Orleans.Storage;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Rules;

/// <summary>
/// The history of the cluster's rules in storage. The latest version is part of the record of the rules, so that both change in one write.
/// The versions before it are here. Use it only on the grain's scheduler.
/// </summary>
internal sealed class StoredRuleHistory(IGrainStorage storage, GrainId owner) : IDisposable
{
    private const int RecordSize = 10;
    private const int Page = 100;
    private readonly StoredLog<RuleHistoryRecord, RuleVersionRecord> _log =
        new(storage, owner, "rule-history", RecordSize, (IRuleHistory.MaxVersions / RecordSize) + 1);

    private long? _newest;

    /// <summary>Stores the latest version here, before another one takes its place.</summary>
    public async Task KeepAsync(RuleVersionRecord latest)
    {
        _newest ??= (await _log.ReadAsync(null, 1)).Items is [var newest] ? newest.Version.Number : 0;
        if (_newest != latest.Version.Number)
        {
            _log.Add(latest);
            _newest = latest.Version.Number;
        }

        // If the last attempt failed, this repeats it.
        await _log.SaveAsync();
    }

    /// <summary>Lists versions, the newest first.</summary>
    public async Task<RuleVersionWire[]> ListAsync(RuleVersionRecord? latest, long? before, int limit)
    {
        var versions = new List<RuleVersionWire>();
        await foreach (var item in NewestFirstAsync(latest))
        {
            if (versions.Count == limit)
            {
                break;
            }

            if (item.Version.Number < (before ?? long.MaxValue))
            {
                versions.Add(item.Version);
            }
        }

        return [.. versions];
    }

    /// <summary>Returns the rules of a version; null if it is not kept.</summary>
    /// <param name="current">The rules in force.</param>
    /// <param name="latest">Their version.</param>
    /// <param name="version">The number of the wanted version.</param>
    public async Task<PastRulesWire?> FindAsync(RuleSetWire current, RuleVersionRecord? latest, long version)
    {
        IReadOnlyList<Rule> rules = Array.ConvertAll(current.Rules, rule => rule.ToRule());
        await foreach (var item in NewestFirstAsync(latest))
        {
            if (item.Version.Number <= version)
            {
                return item.Version.Number == version ? new(item.Version, [.. rules.Select(RuleWire.From)]) : null;
            }

            rules = item.Undo(rules);
        }

        return null;
    }

    public void Dispose() => _log.Dispose();

    private async IAsyncEnumerable<RuleVersionRecord> NewestFirstAsync(RuleVersionRecord? latest)
    {
        if (latest is null)
        {
            yield break;
        }

        yield return latest;
        var (number, place) = (latest.Version.Number, (long?)null);
        do
        {
            (var items, place) = await _log.ReadAsync(place, Page);

            // An edit may have stored the latest version here in the meantime. The log may also have versions that the rules have lost.
            foreach (var item in items.Where(item => item.Version.Number < number))
            {
                number = item.Version.Number;
                yield return item;
            }
        }
        while (place is not null);
    }
}
