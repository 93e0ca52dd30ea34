using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Throttle.AspNetCore.Outgoing;
using Throttle.Core;

namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>A client of an API. The API is the handler: it sends its headers at once, and its work is the body.</summary>
internal sealed class OutgoingWay : IWayIn, IDisposable
{
    private static readonly HttpRequestOptionsKey<Caller> CallerKey = new("caller");

    private readonly TableHosts _hosts;
    private readonly ServiceProvider _services;

    public OutgoingWay(TableHosts hosts)
    {
        _hosts = hosts;
        var services = new ServiceCollection();
        services.AddSingleton<IThrottle>(hosts.ClientThrottle);
        AddClient(services, hosts, TimeSpan.Zero);
        AddClient(services, hosts, Caller.LongestWait);
        _services = services.BuildServiceProvider();
    }

    public async Task CallAsync(Caller caller)
    {
        using var client = _services.GetRequiredService<IHttpClientFactory>().CreateClient($"{caller.MaxWait}");
        using var request = new HttpRequestMessage(HttpMethod.Get, "http://api.test/");
        request.Options.Set(CallerKey, caller);
        using var response = await client.SendAsync(request);
        _ = response.IsAllowed(_hosts);
    }

    public void Dispose() => _services.Dispose();

    private static void AddClient(IServiceCollection services, TableHosts hosts, TimeSpan maxWait)
    {
        var client = services.AddHttpClient($"{maxWait}", http => http.Timeout = Patience.OfTest);
        client.ConfigurePrimaryHttpMessageHandler(() => new Api(hosts.Handler));
        client.AddThrottle(options =>
        {
            options.Ask = request => CallerOf(request).Request;
            options.MaxWait = maxWait;
            options.TimeProvider = hosts.Clock;
        });
    }

    private static Caller CallerOf(HttpRequestMessage request)
    {
        Assert.True(request.Options.TryGetValue(CallerKey, out var caller));
        return caller;
    }

    private sealed class Api(ProtectedHandler handler) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var body = new Body(() => handler.RunAsync(CallerOf(request)));
            return Task.FromResult(new HttpResponseMessage(HttpStatusCode.OK) { Content = body });
        }
    }

    // The work begins with the first read. Otherwise a caller would count as waiting while it still handles the headers.
    private sealed class Body(Func<Task> work) : HttpContent
    {
        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            await work();
            await stream.WriteAsync("done"u8.ToArray());
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
