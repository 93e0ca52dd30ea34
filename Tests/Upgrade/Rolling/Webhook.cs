using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Throttle.Tests.Upgrade.Rolling;

/// <summary>Receives queued work on a free loopback port.</summary>
internal sealed class Webhook(WebApplication app) : IAsyncDisposable
{
    public string Url => app.Urls.Single();

    /// <summary>The deliveries in the order of their arrival.</summary>
    public ConcurrentQueue<(string Id, string Text)> Deliveries { get; } = new();

    public static async Task<Webhook> StartAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        var app = builder.Build();
        var webhook = new Webhook(app);
        app.Run(webhook.ReceiveAsync);
        await app.StartAsync(CancellationToken.None);
        return webhook;
    }

    public ValueTask DisposeAsync() => app.DisposeAsync();

    private async Task ReceiveAsync(HttpContext context)
    {
        using var body = new StreamReader(context.Request.Body);
        Deliveries.Enqueue((context.Request.Headers["Throttle-Id"].ToString(), await body.ReadToEndAsync(context.RequestAborted)));
    }
}
