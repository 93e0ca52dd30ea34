using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Throttle.Core;
using Throttle.Core.Queues;
using Throttle.Core.Rules;

namespace Throttle.Tests.Harness.Replicas;

/// <summary>A web application with <c>AddThrottleRedis</c> and default settings, in three releases. The query names the user.</summary>
internal static class ReplicaApplication
{
    public static Task RunAsync(string name, int release, string redis, int port)
    {
        // The host loads the assembly that has the application's name, so the environment tells applications apart.
        var builder = WebApplication.CreateBuilder(new WebApplicationOptions { EnvironmentName = name });
        builder.WebHost.ConfigureKestrel(server => server.Listen(IPAddress.Loopback, port));
        builder.Logging.AddFilter("Microsoft.AspNetCore", LogLevel.Warning).AddSimpleConsole(console => console.SingleLine = true);
        builder.Services.AddThrottle(RulesOf(release));
        builder.Services.AddThrottleRedis(redis, options => options.AdvertisedAddress = IPAddress.Loopback);
        builder.Services.AddThrottleMiddleware(options => options.Attributes = context => [("user", $"{context.Request.Query["user"]}")]);
        builder.Services.AddHealthChecks().AddThrottle();
        builder.Services.AddScoped<IWorkProcessor, Mailer>();
        var app = builder.Build();
        app.UseThrottle();
        Map(app, release);
        return app.RunAsync();
    }

    private static Rule[] RulesOf(int release)
    {
        Rule[] common =
        [
            LimitBy.SlidingLog("probe", 4, "1m", "user"),
            LimitBy.SlidingLog("daily", 10_000, "1d", "user"),
            LimitBy.Credits("paid", max: 10_000, initial: 10_000, "user") with { OnError = OnError.Deny },
            LimitBy.Queue("mail", 1_000, "5/s", "user"),
        ];
        var export = LimitBy.TokenBucket("export", 10, "1/s", "user");
        Rule[] own = release switch
        {
            1 => [LimitBy.TokenBucket("api", 20, "2/s", "user")],
            2 => [LimitBy.TokenBucket("api", 10, "1/s", "user"), export],
            _ => [LimitBy.TokenBucket("api", 5, "1/s", "user"), export, LimitBy.TokenBucket("beta", 5, "1/s", "user")],
        };
        return [.. own, .. common];
    }

    private static void Map(WebApplication app, int release)
    {
        foreach (var rule in RulesOf(release).Where(rule => rule.Id != "mail"))
        {
            app.MapGet($"/{rule.Id}", () => "").RequireThrottle(rule.Id);
        }

        var open = app.MapGroup("").DisableThrottle();
        open.MapHealthChecks("/health");
        open.MapGet("/mail", async (string user, string id, IWorkQueues queues) =>
        {
            var answer = await queues.EnqueueAsync("mail", user, new(id, "hello"u8.ToArray()));
            return Results.StatusCode(answer.IsAccepted ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable);
        });
        open.MapGet("/left/{rule}", async (string rule, string user, IThrottle throttle) =>
        {
            var state = await throttle.InspectAsync(rule, user);
            return state is { Error: null } known ? $"{known.Limiter.Remaining} of {known.Limiter.Limit}" : "unknown";
        });
    }

    private sealed class Mailer : IWorkProcessor
    {
        public bool CanProcess(Rule rule) => true;

        public ValueTask<WorkResult> ProcessAsync(WorkDelivery delivery, CancellationToken cancellationToken)
        {
            Console.WriteLine($"Delivered <{delivery.Work.Id}>");
            return new(WorkResult.Done);
        }
    }
}
