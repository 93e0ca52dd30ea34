using Throttle.Server.Hosting;

namespace Throttle.Silo.Agreement;

/// <summary>Compares the silos' rule files at one grain.</summary>
internal sealed class RuleFileAgreement(IGrainFactory grains, ILocalSiloDetails silo) : IRuleFileAgreement
{
    public Task<bool> ReportAsync(string proposal, CancellationToken cancellationToken) =>
        grains.GetGrain<IRuleFileGrain>(0).ReportAsync(silo.SiloAddress, proposal).WaitAsync(cancellationToken);
}
