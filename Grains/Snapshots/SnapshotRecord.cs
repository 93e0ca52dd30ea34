namespace Throttle.Grains.Snapshots;

/// <summary>All that stopped silos have left for the next start. Its version tag lets only one silo take the snapshots.</summary>
[GenerateSerializer]
[Alias("throttle.SnapshotRecord")]
internal sealed record SnapshotRecord
{
    private const int MostEnded = 1000;

    /// <summary>The snapshots whose pages may exist.</summary>
    [Id(0)]
    public SnapshotEntry[] Entries { get; init; } = [];

    /// <summary>
    /// The silos whose end is no further loss: they have stopped cleanly, or <see cref="LatestLoss"/> covers their death.
    /// </summary>
    [Id(1)]
    public string[] Ended { get; init; } = [];

    /// <summary>The instant of the latest loss in ticks; 0 for none.</summary>
    [Id(2)]
    public long LatestLoss { get; init; }

    /// <summary>The silo that has last taken snapshots. It tells that silo whether a write without an answer has taken effect.</summary>
    [Id(3)]
    public string? TakenBy { get; init; }

    /// <inheritdoc cref="Membership.LossReport.QueuesStoredUntil"/>
    [Id(4)]
    public long QueuesStoredUntil { get; init; }

    /// <summary>How far the cluster's time is ahead of each silo's machine, in ticks; null from version 0.4.0.</summary>
    [Id(5)]
    public Dictionary<string, long>? Leads { get; init; }

    /// <summary>Returns the lead of a silo; null if it has stored none, or has ended.</summary>
    public long? LeadOf(SiloAddress silo)
    {
        var address = silo.ToParsableString();
        if (Leads is null || Ended.Contains(address))
        {
            return null;
        }

        return Leads.TryGetValue(address, out var leadTicks) ? leadTicks : null;
    }

    /// <summary>Sets the lead of one silo, and forgets those of the silos that have ended.</summary>
    public SnapshotRecord WithLead(SiloAddress silo, long leadTicks)
    {
        var leads = (Leads ?? []).Where(lead => !Ended.Contains(lead.Key)).ToDictionary();
        leads[silo.ToParsableString()] = leadTicks;
        return this with { Leads = leads };
    }

    public SnapshotEntry[] FindValid() => Array.FindAll(Entries, entry => entry.IsValid);

    public SnapshotRecord WithValidity(bool isValid, Func<SnapshotEntry, bool> isMeant) =>
        this with { Entries = Array.ConvertAll(Entries, entry => isMeant(entry) ? entry with { IsValid = isValid } : entry) };

    /// <summary>Adds silos that have ended, and the loss that covers those among them that have crashed.</summary>
    public SnapshotRecord WithEnds(IEnumerable<SiloAddress> ended, long latestLoss, long now) => this with
    {
        Ended = [.. Ended.Union(ended.Select(silo => silo.ToParsableString()), StringComparer.Ordinal).TakeLast(MostEnded)],
        LatestLoss = latestLoss > 0 && LatestLoss > now ? latestLoss : Math.Max(LatestLoss, latestLoss),
    };
}
