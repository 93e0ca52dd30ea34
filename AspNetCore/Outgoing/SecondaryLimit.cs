using System.IO.Pipelines;
using System.Net;
using System.Text;

namespace Throttle.AspNetCore.Outgoing;

/// <summary>GitHub's secondary rate limit. Its refusal can name no time, and only the body tells its 403 from a lack of rights.</summary>
internal static class SecondaryLimit
{
    private const int PeekedBytes = 1_024;

    // GitHub asks for a minute at least, and for longer waits if refusals go on.
    private static readonly TimeSpan First = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(8);

    /// <summary>Returns the wait if an answer that names no time is such a refusal; else null. The whole body stays readable.</summary>
    public static async ValueTask<TimeSpan?> WaitOfAsync(HttpResponseMessage answer, int refusals, CancellationToken cancellationToken)
    {
        if (answer.StatusCode is not (HttpStatusCode.Forbidden or HttpStatusCode.TooManyRequests))
        {
            return null;
        }

        var isGitHub = answer.Headers.Contains("X-GitHub-Request-Id") || answer.Headers.Contains("X-RateLimit-Resource");
        if (!isGitHub && !answer.Headers.Contains("X-RateLimit-Remaining"))
        {
            return null;
        }

        var isLimit = (isGitHub && answer.StatusCode == HttpStatusCode.TooManyRequests)
            || await IsNamedInBodyAsync(answer, cancellationToken).ConfigureAwait(false);
        return isLimit ? ProbeDelay.Grow(First, refusals, Longest) : null;
    }

    private static async Task<bool> IsNamedInBodyAsync(HttpResponseMessage answer, CancellationToken cancellationToken)
    {
        try
        {
            var original = answer.Content;
            var body = PipeReader.Create(await original.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false));
            answer.Content = new StreamContent(body.AsStream());
            foreach (var (name, values) in original.Headers.NonValidated)
            {
                answer.Content.Headers.TryAddWithoutValidation(name, values);
            }

            var start = (await body.ReadAtLeastAsync(PeekedBytes, cancellationToken).ConfigureAwait(false)).Buffer;
            var text = Encoding.UTF8.GetString(start);
            body.AdvanceTo(start.Start);
            return text.Contains("secondary rate limit", StringComparison.OrdinalIgnoreCase);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The caller must get the answer, and meets the fault when it reads the body.
            return false;
        }
    }
}
