using Orleans.Placement;

namespace Throttle.Silo.Agreement;

/// <summary>Keeps the reports in memory only, because silos repeat them until their file is in force.</summary>
[PreferLocalPlacement]
[GrainType("throttle-rule-files")]
internal sealed class RuleFileGrain(ISiloStatusOracle members) : Grain, IRuleFileGrain
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(5);

    private readonly List<(SiloAddress Silo, string Proposal, long Timestamp)> _reports = [];

    public Task<bool> ReportAsync(SiloAddress silo, string proposal)
    {
        _reports.RemoveAll(report => report.Silo.Equals(silo) || TimeProvider.System.GetElapsedTime(report.Timestamp) > Lifetime);
        _reports.Add((silo, proposal, TimeProvider.System.GetTimestamp()));
        var active = members.GetApproximateSiloStatuses(onlyActive: true);
        return Task.FromResult(
            active.ContainsKey(silo) && active.Keys.All(member => _reports.Exists(report => report.Silo.Equals(member) && report.Proposal == proposal)));
    }
}
