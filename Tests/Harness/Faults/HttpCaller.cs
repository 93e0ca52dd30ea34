using System.Text;
using System.Text.Json;

namespace Throttle.Tests.Harness.Faults;

/// <summary>Asks by HTTP, through a load balancer.</summary>
/// <param name="balancer">Chooses a silo for each request.</param>
internal sealed class HttpCaller(LoadBalancer balancer) : ICaller
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { ConnectTimeout = TimeSpan.FromSeconds(1) }) { Timeout = TimeSpan.FromSeconds(5) };

    public async Task<Outcome> AskAsync(LoadKey key)
    {
        try
        {
            using var content = new StringContent($$$"""{"attributes":{"{{{key.Durability}}}":"{{{key.User}}}"}}""", Encoding.UTF8, "application/json");
            using var answer = await _http.PostAsync(new Uri(balancer.Next(), "/v1/acquire"), content);
            using var decision = await JsonDocument.ParseAsync(await answer.Content.ReadAsStreamAsync());
            if (!decision.RootElement.TryGetProperty("allowed", out var isAllowed))
            {
                return Outcome.NoAnswer;
            }

            if (decision.RootElement.TryGetProperty("error", out var error) && error.ValueKind != JsonValueKind.Null)
            {
                return isAllowed.GetBoolean() ? Outcome.FailedOpen : Outcome.OnError;
            }

            return isAllowed.GetBoolean() ? Outcome.Granted : Outcome.Refused;
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException or JsonException or IOException)
        {
            return Outcome.NoAnswer;
        }
    }

    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        return ValueTask.CompletedTask;
    }
}
