using System.Net;
using System.Text;

namespace Throttle.Samples.LlmGateway;

/// <summary>Passes calls to one configured server, and its answers back. Nothing in a request can choose another server.</summary>
/// <param name="upstream">The server's URL; null for the stand-in.</param>
/// <param name="usageWait">The longest wait for the usage, after a client has left at the end of the output.</param>
internal sealed class ModelServer(string? upstream, TimeSpan usageWait) : IDisposable
{
    private static readonly TimeSpan LongestCall = TimeSpan.FromMinutes(10);
    private static readonly string[] RequestHeaders =
        ["Authorization", "X-Api-Key", "Anthropic-Version", "Anthropic-Beta", "OpenAI-Organization", "OpenAI-Project"];

    private static readonly string[] ResponseHeaders = ["Retry-After", "Request-Id", "X-Request-Id", "X-Should-Retry"];

    private readonly string _address =
        Uri.TryCreate(upstream ?? "http://stand-in.invalid", UriKind.Absolute, out var url) && url.Scheme is "http" or "https"
            ? url.GetLeftPart(UriPartial.Path).TrimEnd('/')
            : throw new ArgumentException($"Upstream is '{upstream}'; use a URL with http:// or https://.", nameof(upstream));

    // The gateway chooses the compression itself. A client could otherwise ask for one that hides the usage.
    private readonly HttpMessageInvoker _client = new(upstream is null
        ? new StandInModel()
        : new SocketsHttpHandler
        {
            AutomaticDecompression = DecompressionMethods.All,
            AllowAutoRedirect = false,
            UseCookies = false,
            UseProxy = false,
        });

    public void Dispose() => _client.Dispose();

    /// <summary>Makes the call, and shows its answer to the reader. The call ends when the client leaves.</summary>
    public async Task RelayAsync(HttpContext context, ModelCall call, UsageReader usage)
    {
        using var deadline = new CancellationTokenSource(LongestCall);

        // Only the usage shows hidden reasoning. A client that has the whole output must not avoid it by leaving.
        using var leaving = context.RequestAborted.Register(() => deadline.CancelAfter(usage.ExpectsUsage ? usageWait : TimeSpan.Zero));
        using var request = RequestOf(context.Request, call);
        try
        {
            using var answer = await _client.SendAsync(request, deadline.Token);
            usage.HasFailed = !answer.IsSuccessStatusCode;
            await CopyAsync(answer, context.Response, usage, call.HidesUsage, deadline.Token);
        }
        catch (Exception e) when (e is HttpRequestException or IOException or InvalidDataException or OperationCanceledException)
        {
            usage.HasFailed |= e is HttpRequestException && !deadline.IsCancellationRequested;
            await SdkError.WriteAsync(context.Response, StatusCodes.Status502BadGateway, "The model server gave no complete answer.");
        }
    }

    private HttpRequestMessage RequestOf(HttpRequest from, ModelCall call)
    {
        var request = new HttpRequestMessage(new(from.Method), $"{_address}{from.Path}{from.QueryString}");
        if (call.Body is not null)
        {
            request.Content = new StringContent(call.Body, Encoding.UTF8, "application/json");
        }

        foreach (var name in RequestHeaders.Where(from.Headers.ContainsKey))
        {
            request.Headers.TryAddWithoutValidation(name, from.Headers[name].ToString());
        }

        return request;
    }

    private static async Task CopyAsync(
        HttpResponseMessage answer, HttpResponse response, UsageReader usage, bool hidesUsage, CancellationToken deadline)
    {
        response.StatusCode = (int)answer.StatusCode;
        response.ContentType = answer.Content.Headers.ContentType?.ToString();
        foreach (var name in ResponseHeaders.Where(answer.Headers.Contains))
        {
            response.Headers[name] = answer.Headers.GetValues(name).ToArray();
        }

        using var body = new StreamReader(await answer.Content.ReadAsStreamAsync(deadline));
        if (string.Equals(answer.Content.Headers.ContentType?.MediaType, "text/event-stream", StringComparison.OrdinalIgnoreCase))
        {
            await response.Body.FlushAsync(deadline);
            await CopyEventsAsync(body, response, usage, hidesUsage, deadline);
        }
        else if (await body.ReadToEndAsync(deadline) is { Length: > 0 } text)
        {
            usage.ReadAnswer(text);
            await response.WriteAsync(text, deadline);
        }
    }

    /// <summary>Passes each event on when it is complete. SseParser would drop the comments that hold a connection open.</summary>
    private static async Task CopyEventsAsync(
        StreamReader body, HttpResponse response, UsageReader usage, bool hidesUsage, CancellationToken deadline)
    {
        const string Data = "data:";
        var lines = new List<string>();
        for (var line = ""; line is not null;)
        {
            line = await body.ReadLineAsync(deadline);
            if (!string.IsNullOrEmpty(line))
            {
                lines.Add(line);
                continue;
            }

            var data = lines.Where(field => field.StartsWith(Data, StringComparison.Ordinal)).Select(field => field[Data.Length..]);
            var isUsage = usage.ReadEvent(string.Join('\n', data));
            if (!usage.ExpectsUsage)
            {
                response.HttpContext.RequestAborted.ThrowIfCancellationRequested();
            }

            if (lines.Count > 0 && !(isUsage && hidesUsage))
            {
                await response.WriteAsync($"{string.Join('\n', lines)}\n\n", deadline);
            }

            lines.Clear();
        }
    }
}
