using System.Net;
using System.Net.WebSockets;
using System.Threading.Channels;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Throttle.AspNetCore.Outgoing;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.AspNetCore.Outgoing;

/// <summary>How long a call to a real server holds the place of a <c>concurrency</c> rule.</summary>
public sealed class BodyLeaseTests : IAsyncLifetime
{
    private const string Break = "break";
    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(30);

    private readonly VirtualTimeProvider _clock = new(TestApp.Start);
    private readonly Channel<string> _chunks = Channel.CreateUnbounded<string>();
    private readonly TaskCompletionSource _hasHeaders = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly LocalThrottle _throttle;
    private readonly WebApplication _api;
    private readonly HttpClient _client;

    public BodyLeaseTests()
    {
        _throttle = new(new LocalRules([LimitBy.Concurrency("places", 1, "30s")]), new LocalThrottleOptions { TimeProvider = _clock });
        var limit = new ThrottleHandler(_throttle, new() { TimeProvider = _clock, MaxWait = TimeSpan.Zero })
        {
            InnerHandler = new SocketsHttpHandler { UseProxy = false },
        };
        _client = new(new HeaderSignal(_hasHeaders) { InnerHandler = limit });

        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrel(options => options.Listen(IPAddress.Loopback, 0));
        builder.Services.AddRouting();
        _api = builder.Build();
        _api.UseWebSockets();
        _api.MapGet("/download", DownloadAsync);
        _api.MapMethods("/sized", ["GET", "HEAD"], () => Results.Text("abc"));
        _api.MapGet("/status/{code}", (int code) => Results.StatusCode(code));
        _api.Map("/socket", EchoAsync);
    }

    public async Task InitializeAsync()
    {
        await _api.StartAsync();
        _client.BaseAddress = new(_api.Urls.Single());
    }

    public async Task DisposeAsync()
    {
        _chunks.Writer.TryComplete();
        _client.Dispose();
        await _api.DisposeAsync();
        await _throttle.DisposeAsync();
    }

    [Fact]
    public async Task Download_ThatIsBuffered_KeepsOtherCallsOutUntilItsEnd()
    {
        var download = _client.GetAsync("/download");
        await _hasHeaders.Task.WaitAsync(Patience.OfTest);

        using var second = await _client.GetAsync("/sized");
        Assert.Equal(HttpStatusCode.TooManyRequests, second.StatusCode);

        Finish("abc");
        using var answer = await download;
        Assert.Equal("abc", await _client.GetStringAsync("/sized"));
        Assert.Equal("abc", await answer.Content.ReadAsStringAsync());
        Assert.Equal("text/plain; charset=utf-8", answer.Content.Headers.ContentType?.ToString());
        Assert.Equal(["de", "en"], answer.Content.Headers.ContentLanguage);
    }

    [Theory]
    [InlineData("string")]
    [InlineData("copy")]
    [InlineData("blocking copy")]
    [InlineData("stream")]
    [InlineData("blocking stream")]
    [InlineData("single bytes")]
    [InlineData("begin and end")]
    public async Task Body_ReadInAnyWay_FreesThePlaceAtItsEnd(string way)
    {
        using var answer = await OpenAsync("/download");
        Assert.False(await IsFreeAsync());

        Finish("abc");

        Assert.Equal("abc"u8.ToArray(), await Task.Run(() => ReadAsync(answer.Content, way)));
        Assert.True(await IsFreeAsync());
    }

    [Theory]
    [InlineData("string")]
    [InlineData("stream")]
    [InlineData("blocking stream")]
    public async Task Body_ThatFails_FreesThePlace(string way)
    {
        using var answer = await OpenAsync("/download");
        Assert.False(await IsFreeAsync());

        Finish(Break);

        Assert.NotNull(await Record.ExceptionAsync(() => Task.Run(() => ReadAsync(answer.Content, way))));
        Assert.True(await IsFreeAsync());
    }

    [Theory]
    [InlineData("response")]
    [InlineData("stream")]
    [InlineData("stream asynchronously")]
    public async Task Disposal_BeforeTheEnd_FreesThePlaceAndItsTimers(string disposed)
    {
        // The throttle sets a timer of its own for its first bucket.
        await _client.GetStringAsync("/sized");
        var timers = _clock.TimerCount;
        using var answer = await OpenAsync("/download");
        var body = await answer.Content.ReadAsStreamAsync();
        Assert.False(await IsFreeAsync());

        if (disposed == "stream asynchronously")
        {
            await body.DisposeAsync();
        }
        else
        {
            (disposed == "response" ? (IDisposable)answer : body).Dispose();
        }

        Assert.True(await IsFreeAsync());
        Assert.Equal(timers, _clock.TimerCount);
    }

    [Fact]
    public async Task Body_WithALength_FreesThePlaceWithItsLastByte()
    {
        using var answer = await OpenAsync("/sized");
        var body = await answer.Content.ReadAsStreamAsync();

        await body.ReadExactlyAsync(new byte[2]);
        Assert.Equal(0, await body.ReadAsync(Memory<byte>.Empty));
        Assert.False(await IsFreeAsync());
        await body.ReadExactlyAsync(new byte[1]);

        Assert.True(await IsFreeAsync());
        Assert.Equal(3, answer.Content.Headers.ContentLength);
    }

    [Theory]
    [InlineData("HEAD", "/sized")]
    [InlineData("GET", "/status/200")]
    [InlineData("GET", "/status/204")]
    [InlineData("GET", "/status/304")]
    public async Task Response_WithoutABody_FreesThePlaceAtOnce(string method, string path)
    {
        using var request = new HttpRequestMessage(new(method), path);

        using var answer = await _client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);

        Assert.True(await IsFreeAsync());
    }

    [Fact]
    public async Task Download_ThatIsSlow_KeepsItsPlaceBeyondTheLease()
    {
        using var answer = await OpenAsync("/download");
        var body = await answer.Content.ReadAsStreamAsync();

        // First the reader is slow, and then the server.
        for (var chunk = 0; chunk < 4; chunk++)
        {
            _clock.Advance(Lease - TimeSpan.FromTicks(1));
            _chunks.Writer.TryWrite("a");
            await body.ReadExactlyAsync(new byte[1]);
        }

        var reading = body.ReadAsync(new byte[1]).AsTask();
        _clock.Advance(10 * Lease);
        Assert.False(await IsFreeAsync());

        _chunks.Writer.Complete();
        Assert.Equal(0, await reading);
        Assert.True(await IsFreeAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Response_ThatIsForgotten_FreesItsPlaceAfterOneLease(bool wasRead)
    {
        using var answer = await OpenAsync("/download");
        if (wasRead)
        {
            _clock.Advance(Lease / 2);
            _chunks.Writer.TryWrite("a");
            await (await answer.Content.ReadAsStreamAsync()).ReadExactlyAsync(new byte[1]);
        }

        _clock.Advance(Lease - TimeSpan.FromTicks(1));
        Assert.False(await IsFreeAsync());
        _clock.Advance(TimeSpan.FromTicks(1));

        Assert.True(await IsFreeAsync());
    }

    [Fact]
    public async Task WebSocket_HoldsItsPlaceUntilItCloses()
    {
        using var socket = new ClientWebSocket();
        await socket.ConnectAsync(new UriBuilder(_client.BaseAddress!) { Scheme = "ws", Path = "/socket" }.Uri, _client, default);
        await socket.SendAsync("abc"u8.ToArray(), WebSocketMessageType.Text, endOfMessage: true, default);
        Assert.Equal(3, (await socket.ReceiveAsync(new byte[8], default)).Count);
        Assert.False(await IsFreeAsync());

        await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, null, default);

        Assert.True(await IsFreeAsync());
    }

    private static async Task<byte[]> ReadAsync(HttpContent content, string way)
    {
        using var copy = new MemoryStream();
        switch (way)
        {
            case "string":
                return System.Text.Encoding.UTF8.GetBytes(await content.ReadAsStringAsync());
            case "copy":
                await content.CopyToAsync(copy);
                break;
            case "stream":
                await (await content.ReadAsStreamAsync()).CopyToAsync(copy);
                break;
            default:
                ReadBlocking(content, way, copy);
                break;
        }

        return copy.ToArray();
    }

    private static void ReadBlocking(HttpContent content, string way, MemoryStream copy)
    {
        if (way == "blocking copy")
        {
            content.CopyTo(copy, null, default);
            return;
        }

        var body = content.ReadAsStream();
        if (way == "blocking stream")
        {
            body.CopyTo(copy);
            return;
        }

        var one = new byte[1];
        for (var i = 0; i < 4; i++)
        {
            var next = way == "single bytes" ? body.ReadByte() : body.EndRead(body.BeginRead(one, 0, 1, null, null)) == 1 ? one[0] : -1;
            copy.Write(next < 0 ? [] : [(byte)next]);
        }
    }

    private static async Task EchoAsync(HttpContext context)
    {
        using var socket = await context.WebSockets.AcceptWebSocketAsync();
        var buffer = new byte[8];
        var message = await socket.ReceiveAsync(buffer, context.RequestAborted);
        await socket.SendAsync(buffer[..message.Count], message.MessageType, endOfMessage: true, context.RequestAborted);
        await socket.ReceiveAsync(buffer, context.RequestAborted);
        await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, context.RequestAborted);
    }

    private async Task DownloadAsync(HttpContext context)
    {
        context.Response.ContentType = "text/plain; charset=utf-8";
        context.Response.Headers.ContentLanguage = "de, en";
        await context.Response.Body.FlushAsync(context.RequestAborted);
        await foreach (var chunk in _chunks.Reader.ReadAllAsync(context.RequestAborted))
        {
            if (chunk == Break)
            {
                context.Abort();
                return;
            }

            await context.Response.WriteAsync(chunk, context.RequestAborted);
        }
    }

    private void Finish(string chunk)
    {
        _chunks.Writer.TryWrite(chunk);
        _chunks.Writer.Complete();
    }

    private Task<HttpResponseMessage> OpenAsync(string path) => _client.GetAsync(path, HttpCompletionOption.ResponseHeadersRead);

    private async Task<bool> IsFreeAsync() => (await _throttle.PeekAsync(new([]))).IsAllowed;

    private sealed class HeaderSignal(TaskCompletionSource hasHeaders) : DelegatingHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var answer = await base.SendAsync(request, cancellationToken);
            hasHeaders.TrySetResult();
            return answer;
        }
    }
}
