using System.Net;

namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>Reads the status of an answer on any way in that speaks HTTP.</summary>
internal static class HttpAnswers
{
    /// <summary>Returns false for a refusal. Any other error fails the cell.</summary>
    public static bool IsAllowed(this HttpResponseMessage response)
    {
        if (response.StatusCode is HttpStatusCode.TooManyRequests or HttpStatusCode.ServiceUnavailable)
        {
            return false;
        }

        response.EnsureSuccessStatusCode();
        return true;
    }
}
