using System.Net.WebSockets;
using System.Text;

namespace Throttle.Tests.Server.ForwardAuth;

/// <summary>A request to a site. Each character of its line and its headers is one byte.</summary>
/// <param name="Status">The status of the site's answer.</param>
/// <param name="Line">The method and the target.</param>
/// <param name="Headers">Header fields, as lines.</param>
internal sealed record SiteRequest(int Status, string Line, params string[] Headers)
{
    public int BodyBytes { get; init; }

    /// <summary>The permits that it takes: none if the proxy refuses it before it asks.</summary>
    public int Cost { get; init; } = 1;

    /// <summary>The proxies that can serve it.</summary>
    public string[] Proxies { get; init; } = ["nginx", "caddy", "traefik"];

    /// <summary>Returns the answer as lines: its status, its sorted headers with names in lower case, and its body.</summary>
    public async Task<string[]> SendAsync(int port)
    {
        if (Status == 101)
        {
            return await ExchangeAsync(port);
        }

        if (!Ascii.IsValid(Line))
        {
            var (status, text) = await RawHttp.SendAsync(port, Encoding.Latin1, Line, "Host: shop.example");
            return [$"{status}", text.Split("\r\n\r\n")[1]];
        }

        using var client = new HttpClient(new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            Expect100ContinueTimeout = Patience.OfTest,
            RequestHeaderEncodingSelector = (_, _) => Encoding.Latin1,
        });
        client.Timeout = Patience.OfTest;
        using var request = ToMessage(port);
        using var answer = await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        var headers = answer.Headers.NonValidated.Concat(answer.Content.Headers.NonValidated)
            .Select(header => $"{header.Key.ToLowerInvariant()}: {header.Value}")
            .Order(StringComparer.Ordinal);
        return [$"{(int)answer.StatusCode}", .. headers, await ReadAsync(answer.Content).WaitAsync(Patience.OfTest)];
    }

    private HttpRequestMessage ToMessage(int port)
    {
        var words = Line.Split(' ');
        var asWritten = new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true };
        var request = new HttpRequestMessage(new(words[0]), new Uri($"http://127.0.0.1:{port}{words[1]}", asWritten));
        if (BodyBytes > 0)
        {
            request.Content = new ByteArrayContent(new byte[BodyBytes]);
        }

        foreach (var header in Headers.Select(line => line.Split(": ", 2)))
        {
            Assert.True(request.Headers.TryAddWithoutValidation(header[0], header[1]), header[0]);
        }

        return request;
    }

    private static async Task<string> ReadAsync(HttpContent content)
    {
        using var body = new StreamReader(await content.ReadAsStreamAsync());
        if (content.Headers.ContentType?.MediaType == "text/event-stream")
        {
            return await body.ReadLineAsync() ?? "";
        }

        return await body.ReadToEndAsync();
    }

    private async Task<string[]> ExchangeAsync(int port)
    {
        using var patience = new CancellationTokenSource(Patience.OfTest);
        using var socket = new ClientWebSocket { Options = { CollectHttpResponseDetails = true } };
        await socket.ConnectAsync(new($"ws://127.0.0.1:{port}{Line.Split(' ')[1]}"), patience.Token);
        await socket.SendAsync("hello"u8.ToArray(), WebSocketMessageType.Text, true, patience.Token);
        var buffer = new byte[100];
        var message = await socket.ReceiveAsync(buffer, patience.Token);
        return [$"{(int)socket.HttpStatusCode}", Encoding.UTF8.GetString(buffer, 0, message.Count)];
    }
}
