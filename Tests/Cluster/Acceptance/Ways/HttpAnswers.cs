using System.Net;

namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>Reads the status of an answer on any way in that speaks HTTP.</summary>
internal static class HttpAnswers
{
    /// <summary>Returns false for a refusal. Any other error fails the cell, and so does a 503 without an outage.</summary>
    public static bool IsAllowed(this HttpResponseMessage response, TableHosts hosts)
    {
        var failsClosed = response.StatusCode == HttpStatusCode.ServiceUnavailable && hosts.ClusterEngine.IsInOutage;
        if (response.StatusCode == HttpStatusCode.TooManyRequests || failsClosed)
        {
            return false;
        }

        response.EnsureSuccessStatusCode();
        return true;
    }
}
