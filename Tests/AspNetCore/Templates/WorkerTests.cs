using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Tests.AspNetCore.Outgoing;

namespace Throttle.Tests.AspNetCore.Templates;

/// <summary>A worker whose client has the standard resilience handler.</summary>
public sealed class WorkerTests
{
    [Theory]
    [InlineData(true, "host", 3, null)]
    [InlineData(false, "host", 1, "Retries of the HttpClient 'api' pass no limit")]
    [InlineData(true, "ip", 0, "A call of the HttpClient 'api' matched no rule")]
    public async Task Attempts_OfOneCall_EachTakeAPermitOrTheLogSaysWhyNot(bool isThrottleLast, string key, int taken, string? warning)
    {
        var (api, log) = (new LimitedApi(TimeProvider.System), new LoggedWarnings());
        api.Answers.Enqueue((HttpStatusCode.BadGateway, null));
        api.Answers.Enqueue((HttpStatusCode.BadGateway, null));
        var builder = Host.CreateApplicationBuilder(["--hostBuilder:reloadConfigOnChange=false"]);
        builder.Logging.ClearProviders().AddProvider(log).AddFilter("Polly", LogLevel.None);
        builder.Services.AddThrottle(LimitBy.Credits("calls", 10, 10, key));
        var client = builder.Services.AddHttpClient("api").ConfigurePrimaryHttpMessageHandler(() => api);
        _ = isThrottleLast ? client : client.AddThrottle();
        client.AddStandardResilienceHandler(options => options.Retry.Delay = TimeSpan.Zero);
        _ = isThrottleLast ? client.AddThrottle() : client;
        using var host = builder.Build();

        using var answer = await host.Services.GetRequiredService<IHttpClientFactory>().CreateClient("api").GetAsync("https://api.test/");

        Assert.Equal((HttpStatusCode.OK, 3), (answer.StatusCode, api.Calls.Count));
        Assert.Equal(10 - taken, (await host.Services.GetRequiredService<IThrottle>().InspectAsync("calls", "api.test"))?.Limiter.Remaining);
        Assert.Equal(warning is null ? [] : [warning], log.Lines.Select(line => line.Split(';')[0]));
    }
}
