using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Time;

namespace Throttle.Tests.AspNetCore.Examples;

/// <summary>The applications of the manual, on a real web server.</summary>
public sealed class ExampleTests
{
    private const int MostRequests = 101;

    [Fact]
    public async Task Migrations_KeepTheirLimits()
    {
        Assert.Equal((20, 1), await CountAsync(FromPolicyExample.Build, Results.NoContent));
        Assert.Equal((100, 60), await CountAsync(FromClientRulesExample.Build, Results.NoContent));
        Assert.Equal((MostRequests, 0), await CountAsync(FromClientRulesExample.Build, Results.NoContent, clientId: "dev-1"));
        Assert.Equal((30, 60), await CountAsync(FromRedisExample.Build, Results.NoContent));
    }

    private static async Task<(int Passed, int RetrySeconds)> CountAsync(
        Func<WebApplicationBuilder, Delegate, WebApplication> build, Func<IResult> handler, string? clientId = null)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Services.AddRouting().AddSingleton<TimeProvider>(new VirtualTimeProvider(TestApp.Start));
        await using var app = build(builder, handler);
        await app.StartAsync();
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false, MaxConnectionsPerServer = 1 }) { BaseAddress = new(app.Urls.Single()) };
        if (clientId is not null)
        {
            client.DefaultRequestHeaders.Add("X-ClientId", clientId);
        }

        for (var passed = 0; passed < MostRequests; passed++)
        {
            using var answer = await client.PostAsync("/api/orders", null);
            if (answer.StatusCode == HttpStatusCode.TooManyRequests)
            {
                return (passed, (int)answer.Headers.RetryAfter!.Delta!.Value.TotalSeconds);
            }
        }

        return (MostRequests, 0);
    }
}
