using System.Net;
using System.Text;
using System.Text.Json;
using Throttle.Tests.Harness.Faults;

namespace Throttle.Tests.Harness.Kills;

/// <summary>Calls a server that may be gone at any moment.</summary>
internal sealed class ServerClient(Uri address) : IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    private readonly HttpClient _http = new() { BaseAddress = address, Timeout = TimeSpan.FromSeconds(10) };

    /// <summary>Sends a request. Without an answer, it waits for a moment.</summary>
    /// <returns>The status and the body; null if there was no complete answer.</returns>
    public async Task<(HttpStatusCode Status, string Body)?> SendAsync(HttpMethod method, string path, string? body = null)
    {
        try
        {
            using var request = new HttpRequestMessage(method, path);
            request.Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json");
            using var answer = await _http.SendAsync(request);
            return (answer.StatusCode, await answer.Content.ReadAsStringAsync());
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException or IOException)
        {
            await Task.Delay(Pause, TimeProvider.System);
            return null;
        }
    }

    /// <summary>Asks until there is an answer; null if there is no such thing.</summary>
    public async Task<JsonElement?> GetAsync(string path)
    {
        while (true)
        {
            if (await SendAsync(HttpMethod.Get, path) is (HttpStatusCode.OK or HttpStatusCode.NotFound, _) and var (status, body))
            {
                return status == HttpStatusCode.OK ? JsonDocument.Parse(body).RootElement : null;
            }
        }
    }

    /// <summary>Asks for one permit.</summary>
    public Task<Outcome> AskAsync(string attribute, string value) => AskAsync($$"""{"{{attribute}}":"{{value}}"}""");

    /// <summary>Asks for one permit, with the attributes of a JSON object.</summary>
    public async Task<Outcome> AskAsync(string attributes)
    {
        if (await SendAsync(HttpMethod.Post, "/v1/acquire", $$"""{"attributes":{{attributes}}}""") is not var (_, body))
        {
            return Outcome.NoAnswer;
        }

        var decision = JsonDocument.Parse(body).RootElement;
        return !decision.TryGetProperty("allowed", out var isAllowed) ? Outcome.NoAnswer
            : decision.TryGetProperty("error", out var error) && error.ValueKind != JsonValueKind.Null ? Outcome.OnError
            : isAllowed.GetBoolean() ? Outcome.Granted
            : Outcome.Refused;
    }

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();
}
