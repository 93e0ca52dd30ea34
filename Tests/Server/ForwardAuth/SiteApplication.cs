using System.Globalization;
using System.Net;
using System.Net.WebSockets;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Throttle.Tests.Server.ForwardAuth;

/// <summary>The application behind a proxy. It accepts more than any proxy, and its answers show the request.</summary>
internal static class SiteApplication
{
    /// <summary>The origin that the samples name.</summary>
    public const string Origin = "https://app.example";

    public static async Task<WebApplication> StartAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.Services.AddCors();
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.Listen(IPAddress.Loopback, 0);
            kestrel.RequestHeaderEncodingSelector = _ => Encoding.Latin1;
            kestrel.Limits.MaxRequestHeaderCount = 10_000;
            kestrel.Limits.MaxRequestHeadersTotalSize = 1_000_000;
        });
        var app = builder.Build();
        app.UseCors(cors => cors.WithOrigins(Origin).WithMethods("PUT").AllowCredentials());
        app.UseWebSockets();
        app.Run(context => context.Request.Path.Value switch
        {
            "/socket" => EchoMessageAsync(context),
            "/events" => SendEventAsync(context),
            "/document" => Results.Bytes(new byte[100], enableRangeProcessing: true, entityTag: new("\"1\"")).ExecuteAsync(context),
            _ => EchoAsync(context),
        });
        await app.StartAsync();
        return app;
    }

    /// <summary>A number at the end of the path is the status of the answer.</summary>
    private static async Task EchoAsync(HttpContext context)
    {
        var request = context.Request;
        if (int.TryParse(request.Path.Value!.Split('/')[^1], CultureInfo.InvariantCulture, out var status))
        {
            context.Response.StatusCode = status;
        }

        var body = Convert.ToHexString(await SHA256.HashDataAsync(request.Body));
        var names = string.Join(' ', request.Headers.Keys.Order(StringComparer.Ordinal));
        var echo = $"{request.Method} {request.Path}{request.QueryString} {body} {names} {request.Headers.Cookie}";
        await Results.Text(echo).ExecuteAsync(context);
    }

    private static async Task EchoMessageAsync(HttpContext context)
    {
        using var socket = await context.WebSockets.AcceptWebSocketAsync();
        var buffer = new byte[100];
        var message = await socket.ReceiveAsync(buffer, context.RequestAborted);
        await socket.SendAsync(buffer.AsMemory(0, message.Count), WebSocketMessageType.Text, true, context.RequestAborted);
        await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, null, context.RequestAborted);
    }

    /// <summary>The stream stays open, so the event arrives only if the proxy does not buffer it.</summary>
    private static async Task SendEventAsync(HttpContext context)
    {
        context.Response.ContentType = "text/event-stream";
        context.Response.Headers["X-Accel-Buffering"] = "no";
        await context.Response.WriteAsync("data: first\n\n");
        await new TaskCompletionSource().Task.WaitAsync(context.RequestAborted);
    }
}
