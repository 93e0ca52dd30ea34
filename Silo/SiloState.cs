using Throttle.Client.Rules;
using Throttle.Core.Certificates;
using Throttle.Core.Engine;
using Throttle.Grains.Outages;
using Throttle.Grains.Storage;
using Throttle.Server.Hosting;

namespace Throttle.Silo;

/// <summary>Reports a silo as ready once it has joined the cluster and knows the rules, until it loses contact with the rules for too long.</summary>
/// <remarks>
/// One grain keeps the rules. When its silo dies, no silo can reach the rules until the cluster notices the death. Meanwhile all silos answer by the
/// rules that they have. A shorter limit would take the whole cluster out of service at once.
/// </remarks>
internal sealed class SiloState(
    ISiloStatusOracle silo,
    SiloHealth health,
    ClusterRules rules,
    IEnumerable<IHealthWarning> parts,
    IStoreHealth? store = null,
    CertificateFiles? certificate = null) : INodeState
{
    private static readonly TimeSpan CutOff = TimeSpan.FromSeconds(60);

    /// <inheritdoc/>
    public int NodeCount => silo.GetApproximateSiloStatuses(onlyActive: true).Count;

    /// <inheritdoc/>
    public string? Warning => parts.JoinWarnings(certificate?.WarningAt(TimeProvider.System.GetUtcNow()));

    /// <inheritdoc/>
    public string? NotReady
    {
        get
        {
            if (silo.CurrentStatus != SiloStatus.Active)
            {
                return $"The silo is {silo.CurrentStatus}.";
            }

            if ((health.Fault ?? health.LostContact) is { } reason)
            {
                return reason;
            }

            if (!rules.Ready.IsCompleted)
            {
                return "The rules are not known yet.";
            }

            // An outage of the store can keep all silos from the rules, but then nobody can change the rules either.
            return rules.UnreachableFor is { } time && time > CutOff && store?.Problem is null
                ? $"The silo has not reached the cluster's rules for {(long)time.TotalSeconds} s; it still applies version {rules.Current.Version}."
                : null;
        }
    }
}
