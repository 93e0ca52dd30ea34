using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Throttle.AspNetCore.Answers;
using Throttle.Core;
using Throttle.Core.Regions;

namespace Throttle.AspNetCore.Regions;

/// <summary>An application as a region. A silo brings its own inbox, and starts the exchange itself; a local throttle does neither.</summary>
internal sealed class ApplicationRegion(
    IServiceProvider services, PeerSettings settings, IPeerExchange peers, RegionMeter meter, RegionCounts counts, IRegionInbox? siloInbox = null) : IHostedService
{
    // Unlike a server, an application accepts keys of any length from its own callers, and so do its peers.
    private readonly PageReceiver _receiver = new(siloInbox ?? counts, meter, int.MaxValue);
    private IAsyncDisposable? _exchange;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        if (siloInbox is null)
        {
            _exchange = services.GetService<IThrottle>() is not null && counts.IsAttached ? peers.Start(counts) : throw new InvalidOperationException(
                "AddThrottlePeers has no buckets to share; call AddThrottle or AddThrottleRuleFile, or AddThrottleRegion in a silo.");
        }

        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Interlocked.Exchange(ref _exchange, null)?.DisposeAsync().AsTask() ?? Task.CompletedTask;

    public async Task ReceiveAsync(HttpContext context)
    {
        if (!CryptographicOperations.FixedTimeEquals(HashOf(context.Request.Headers.Authorization.ToString()), HashOf($"Bearer {settings.Token()}")))
        {
            context.Response.Headers.WWWAuthenticate = "Bearer";
            await ProblemJson.WriteAsync(context, new(401, "unauthorized", "The peer token is missing or wrong; use the same one in all regions.")).ConfigureAwait(false);
            return;
        }

        var (answer, problem) = await ReadAsync(context).ConfigureAwait(false) is { } page
            ? await _receiver.TakeAsync(page, context.RequestAborted).ConfigureAwait(false)
            : (null, new ApiProblem(400, "invalid-json", "The body is not the report of a region."));
        await (answer is null
            ? ProblemJson.WriteAsync(context, problem!)
            : context.Response.WriteAsJsonAsync(answer, RegionJson.Default.RegionAnswer, cancellationToken: context.RequestAborted)).ConfigureAwait(false);
    }

    private static byte[] HashOf(string text) => SHA256.HashData(Encoding.UTF8.GetBytes(text));

    private static async Task<RegionPage?> ReadAsync(HttpContext context)
    {
        try
        {
            var page = await JsonSerializer.DeserializeAsync(context.Request.Body, RegionJson.Default.RegionPage, context.RequestAborted).ConfigureAwait(false);
            return page?.Entries?.All(entry => entry is { Rule: not null, Key: not null }) == true ? page : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
