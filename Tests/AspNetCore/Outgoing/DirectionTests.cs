using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Throttle.AspNetCore.Outgoing;
using Throttle.AspNetCore.Requests;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.AspNetCore.Outgoing;

/// <summary>Rules that count the application's own requests, and also its calls to another server.</summary>
public sealed class DirectionTests
{
    private static readonly Rule Api = LimitBy.TokenBucket("api", 2, "1/h") with { Match = [new("path", ["/api/**"])] };

    private readonly LoggedWarnings _log = new();

    private IEnumerable<string> Warnings => _log.Lines.Where(line => line.Contains("incoming", StringComparison.Ordinal));

    [Theory]
    [InlineData("out out in in", null, null)]
    [InlineData("in in out out", null, null)]
    [InlineData("in out in out", "api", null)]
    [InlineData("in out in out", null, "api")]
    public async Task Rule_InBothDirections_WarnsOnce(string steps, string? ofEndpoint, string? ofClient)
    {
        await RunAsync([Api], steps, ofEndpoint, ofClient);

        ApprovedMessages.Expect("both", Assert.Single(Warnings));
    }

    [Fact]
    public async Task Rules_ThatAreKeptApart_LogNothing()
    {
        await RunAsync([Api, LimitBy.TokenBucket("partner", 2, "1/h") with { OnlyByName = true }], "in out in out", null, "partner");

        Assert.Empty(_log.Lines);
    }

    [Fact]
    public async Task Rule_ThatBothSidesName_LogsNothing()
    {
        await RunAsync([Api], "in out in out", "api", "api");

        Assert.Empty(_log.Lines);
    }

    [Fact]
    public async Task Overflow_ThatBothSidesShare_LogsNothing()
    {
        Rule[] rules =
        [
            Api with { Overflow = "balance" },
            LimitBy.TokenBucket("partner", 1, "1/h") with { OnlyByName = true, Overflow = "balance" },
            LimitBy.Credits("balance", 10, 10),
        ];

        await RunAsync(rules, "in in in out out", null, "partner");

        Assert.Empty(_log.Lines);
    }

    private async Task RunAsync(Rule[] rules, string steps, string? ofEndpoint, string? ofClient)
    {
        IHttpClientFactory clients = null!;
        await using var app = await TestApp.StartAsync(rules, services => AddServices(services, ofClient), web =>
        {
            clients = web.Services.GetRequiredService<IHttpClientFactory>();
            web.UseThrottle();
            var endpoint = web.MapGet("/api/orders", () => "ok");
            if (ofEndpoint is not null)
            {
                endpoint.RequireThrottle(ofEndpoint);
            }
        });

        using var client = clients.CreateClient("partner");
        foreach (var step in steps.Split(' '))
        {
            using var answer = step == "in" ? await app.SendAsync("/api/orders") : await client.GetAsync("http://api.test/api/orders");
        }
    }

    private void AddServices(IServiceCollection services, string? ofClient)
    {
        services.AddSingleton<ILoggerProvider>(_log).AddThrottleMiddleware();
        var client = services.AddHttpClient("partner");
        client.ConfigurePrimaryHttpMessageHandler(() => new LimitedApi(new VirtualTimeProvider(TestApp.Start)));
        client.AddThrottle(options =>
        {
            options.MaxWait = TimeSpan.Zero;
            if (ofClient is not null)
            {
                options.Ask = _ => new([]) { Rule = ofClient };
            }
        });
    }
}
