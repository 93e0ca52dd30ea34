using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.RateLimiting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Polly;
using Polly.RateLimiting;
using Throttle.AspNetCore.Limiters;
using Throttle.Core;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;
using Throttle.Core.Queues;

namespace Throttle.Tests.Cluster.Applications;

/// <summary>A web application that uses every integration, built as a user builds it.</summary>
internal sealed class TestApplication : IAsyncDisposable
{
    private readonly WebApplication _app;
    private readonly TaskCompletionSource<Decision[]> _background = new();
    private Decision[]? _startup;

    public TestApplication(Deployment deployment, bool misspells)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Logging.AddProvider(Log);

        // The worker is registered first, so it asks before the engine has started.
        builder.Services.AddRouting().AddSingleton(Work).AddHostedService(services => new Worker(services, _background));
        deployment.Register(builder, silo => silo.AddStartupTask(async (services, _) => _startup = await AskThriceAsync(services, "startup")));
        builder.Services.AddThrottleMiddleware(options => options.Attributes = http => RequestOf(http.Request.Path).Attributes);
        builder.Services.AddHealthChecks().AddThrottle();
        builder.Services.AddHttpClient("limited").AddThrottle(options => (options.Ask, options.MaxWait) = (call => RequestOf(call.RequestUri!.AbsolutePath), TimeSpan.FromMinutes(30)));
        builder.Services.AddRateLimiter(_ => { }).AddOptions<RateLimiterOptions>().Configure<IThrottle>((options, throttle) =>
        {
            options.GlobalLimiter = new ThrottlePartitionedRateLimiter<HttpContext>(throttle, http => RequestOf(http.Request.Path));
            options.OnRejected = ThrottleRequests.AnswerAsync;
        });

        _app = builder.Build();
        _app.UseRateLimiter();
        _app.UseThrottle();
        _app.MapGet("/middleware/{attribute}/{key}", Work.RunAsync).DisableRateLimiting();
        _app.MapGet("/limiter/{attribute}/{key}", Work.RunAsync).DisableThrottle();
        _app.MapGet("/free/{attribute}/{key}", Work.RunAsync).DisableThrottle().DisableRateLimiting();
        _app.MapGet("/named", () => "").RequireThrottle(misspells ? "opne" : "open");
        _app.MapHealthChecks("/health").DisableThrottle().DisableRateLimiting();
        Integrations = ["middleware", "limiter", "handler", "polly", "lease", "decision", "hold", .. deployment.HasSilo ? ["grain"] : Array.Empty<string>()];
    }

    public IReadOnlyList<string> Integrations { get; }

    public GuardedWork Work { get; } = new();

    public LoggedWarnings Log { get; } = new();

    public IThrottle Throttle => _app.Services.GetRequiredService<IThrottle>();

    /// <summary>Starts the application, and returns the three decisions each of its background service and its startup task, if it is a silo.</summary>
    public async Task<Decision[][]> StartAsync()
    {
        await _app.StartAsync();
        return _startup is null ? [await _background.Task] : [await _background.Task, _startup];
    }

    public Task<string> GetHealthAsync() => Client("").GetStringAsync("/health");

    /// <summary>Does work for an attribute through an integration, and returns whether it was allowed.</summary>
    public Task<bool> TryAsync(string integration, string attribute, string key) => integration switch
    {
        "middleware" or "limiter" => GetAsync("", $"/{integration}/{attribute}/{key}"),
        "handler" => GetAsync("limited", $"/free/{attribute}/{key}"),
        "polly" => WithPollyAsync(attribute, key),
        "lease" => WithLeaseAsync(attribute, key),
        "decision" => WithDecisionAsync(attribute, key),
        "hold" => WithHoldAsync(attribute, key),
        _ => _app.Services.GetRequiredService<IGrainFactory>().GetGrain<IWorkerGrain>(key).TryWorkAsync(attribute),
    };

    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync();
        await _app.DisposeAsync();
    }

    private static ThrottleRequest RequestOf(string path) => path.Split('/') is [_, _, var attribute, var key] ? new() { Attributes = [(attribute, key)] } : default;

    private static async Task<Decision[]> AskThriceAsync(IServiceProvider services, string key)
    {
        var (throttle, request) = (services.GetRequiredService<IThrottle>(), new ThrottleRequest { Rule = "open", Key = key });
        return [await throttle.AcquireAsync(request), await throttle.AcquireAsync(request), await throttle.AcquireAsync(request)];
    }

    private HttpClient Client(string name)
    {
        var client = _app.Services.GetRequiredService<IHttpClientFactory>().CreateClient(name);
        client.BaseAddress = new(_app.Urls.Single());
        return client;
    }

    private async Task<bool> GetAsync(string client, string path)
    {
        using var response = await Client(client).GetAsync(path);
        Assert.True(response.StatusCode is HttpStatusCode.OK or HttpStatusCode.TooManyRequests or HttpStatusCode.ServiceUnavailable, $"{path} got {response.StatusCode}.");
        return response.IsSuccessStatusCode;
    }

    private async Task<bool> WithPollyAsync(string attribute, string key)
    {
        await using var limiter = new ThrottleRateLimiter(Throttle, new ThrottleRequest([(attribute, key)]));
        try
        {
            return await new ResiliencePipelineBuilder().AddRateLimiter(limiter).Build().ExecuteAsync(async _ => await Work.RunAsync(key));
        }
        catch (RateLimiterRejectedException)
        {
            return false;
        }
    }

    private async Task<bool> WithLeaseAsync(string attribute, string key)
    {
        await using var lease = await Throttle.LeaseAsync([(attribute, key)]);
        return lease.IsAllowed && await Work.RunAsync(key);
    }

    private async Task<bool> WithDecisionAsync(string attribute, string key)
    {
        var decision = await Throttle.AcquireAsync([(attribute, key)]);
        if (decision.IsAllowed && await Work.RunAsync(key) && decision.Lease is not null)
        {
            await Throttle.RenewLeaseAsync(decision);
            await Throttle.ReturnAsync(decision);
        }

        return decision.IsAllowed;
    }

    private async Task<bool> WithHoldAsync(string attribute, string key)
    {
        await using var hold = await Throttle.HoldAsync(new([(attribute, key)]));
        if (hold.Decision.IsAllowed && await Work.RunAsync(key))
        {
            await hold.SettleAsync(1);
        }

        return hold.Decision.IsAllowed;
    }

    private sealed class Worker(IServiceProvider services, TaskCompletionSource<Decision[]> decisions) : BackgroundService
    {
        private readonly IInlineLimits? _inline = services.GetService<IInlineLimits>();
        private readonly IWorkQueues? _queues = services.GetService<IWorkQueues>();

        protected override async Task ExecuteAsync(CancellationToken stoppingToken) => decisions.SetFromTask(await Task.WhenAny(AskAsync()));

        private async Task<Decision[]> AskAsync()
        {
            var asking = AskThriceAsync(services, "background");
            if (_inline is not null && _queues is not null)
            {
                // The cluster's other services wait for the start, too.
                var queueing = Assert.ThrowsAsync<WorkQueueException>(async () => await _queues.InspectAsync("open", "1"));
                var answer = await _inline.AskAsync(new() { Space = "tests", Key = "1", Limit = new GcraSpec(Rate.Parse("1/h"), 2) });
                Assert.Equal(answer.IsAnswered ? 1 : 0, answer.Value.Remaining);
                await queueing;
            }

            return await asking;
        }
    }
}
