using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Throttle.Testing;

namespace Throttle.Benchmarks.Queues;

/// <summary>A receiver of webhooks on loopback, which notes every delivery.</summary>
internal sealed class WorkReceiver : IAsyncDisposable
{
    private readonly long _began = Stopwatch.GetTimestamp();
    private readonly WebApplication _application;

    public WorkReceiver()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls(Url);
        _application = builder.Build();
        _application.Run(ReceiveAsync);
    }

    public string Url { get; } = $"http://127.0.0.1:{FreePorts.Take()}/";

    /// <summary>The time that each answer takes.</summary>
    public TimeSpan Delay { get; set; }

    /// <summary>The status of each answer. A 403 asks for a pause of 3 s.</summary>
    public int Status { get; set; } = StatusCodes.Status204NoContent;

    public ConcurrentQueue<Arrival> Arrivals { get; } = new();

    /// <summary>Starts to listen. One request compiles the code, so that the first deliveries are not noted late.</summary>
    public async Task StartAsync()
    {
        await _application.StartAsync(CancellationToken.None);
        using var http = new HttpClient();
        await http.GetStringAsync(new Uri(Url), CancellationToken.None);
        Arrivals.Clear();
    }

    /// <summary>Waits until there are so many <see cref="Arrivals"/>; fails after two minutes.</summary>
    public Task WaitForAsync(int arrivals) => Eventually.IsTrueAsync(() => Arrivals.Count >= arrivals, $"{arrivals} deliveries arrive");

    public ValueTask DisposeAsync() => _application.DisposeAsync();

    private async Task ReceiveAsync(HttpContext context)
    {
        var headers = context.Request.Headers;
        var arrival = new Arrival(Stopwatch.GetElapsedTime(_began), $"{headers["Throttle-Key"]}", $"{headers["Throttle-Id"]}", Status);
        await context.Request.Body.CopyToAsync(Stream.Null, context.RequestAborted);
        Arrivals.Enqueue(arrival);
        await Task.Delay(Delay, TimeProvider.System, context.RequestAborted);
        context.Response.StatusCode = arrival.Status;
        if (arrival.Status == StatusCodes.Status403Forbidden)
        {
            context.Response.Headers.RetryAfter = "3";
        }
    }
}
