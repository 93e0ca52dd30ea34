namespace Throttle.Server.Hosting;

/// <summary>Compares the read-only rule files of a cluster's nodes. An engine that always runs alone has no such service.</summary>
public interface IRuleFileAgreement
{
    /// <summary>Reports this node's file, and returns whether every node has just reported the same. A report expires within seconds.</summary>
    /// <param name="proposal">Identifies the rules of the file, and the version that they would replace.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    Task<bool> ReportAsync(string proposal, CancellationToken cancellationToken);
}
