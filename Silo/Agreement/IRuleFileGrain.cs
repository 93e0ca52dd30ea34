namespace Throttle.Silo.Agreement;

/// <summary>Collects which read-only rule file each silo has.</summary>
[Alias("throttle.rule-files")]
internal interface IRuleFileGrain : IGrainWithIntegerKey
{
    /// <summary>Notes a silo's proposal, and returns whether all active silos have it.</summary>
    [Alias("report")]
    Task<bool> ReportAsync(SiloAddress silo, string proposal);
}
