using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Throttle.AspNetCore.Requests;
using Throttle.Core;

namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>A web application with the middleware. It takes the attributes from the query, and its paths name zero to two rules.</summary>
internal sealed class TableApplication(WebApplication app) : IAsyncDisposable
{
    public string Address => app.Urls.Single();

    public static async Task<TableApplication> StartAsync(TableHosts hosts, TimeSpan maxWait)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrel(options => options.Listen(IPAddress.Loopback, 0));
        builder.Services.AddRouting();
        builder.Services.AddSingleton<IThrottle>(hosts.ClientThrottle);
        builder.Services.AddSingleton<TimeProvider>(hosts.Clock);
        builder.Services.AddThrottleMiddleware(options =>
        {
            options.Attributes = context => context.Request.Query.Select(pair => (pair.Key, pair.Value.ToString()));
            options.MaxWait = maxWait;
        });

        var app = builder.Build();
        app.UseRouting();
        app.UseThrottle();
        var handle = (string user, int work) => hosts.Handler.RunAsync(user, work);
        app.MapGet("/matching", handle);
        app.MapGet("/first", handle).RequireThrottle(Row.FirstRule);
        app.MapGet("/both", handle).RequireThrottle([Row.FirstRule, Row.SecondRule]);
        await app.StartAsync();
        return new(app);
    }

    public async ValueTask DisposeAsync()
    {
        await app.StopAsync();
        await app.DisposeAsync();
    }
}
