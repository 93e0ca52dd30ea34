using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Throttle.Core.Time;
using Throttle.Hosting.Engines;

namespace Throttle.Remote;

/// <summary>
/// Connects when the host starts, so that the first request is fast and the rules that fail closed are known. A server that is down delays the start
/// by one time-out at most. A wrong port stops it, because nothing would ever be limited.
/// </summary>
internal sealed class RemoteStart(IServiceProvider services, TimeSpan timeout) : IHostedService
{
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        // A test may have replaced the throttle, even by a scoped one.
        await using var scope = services.CreateAsyncScope();
        using var patience = new CancellationTokenSource(Timeouts.OfCall(timeout), TimeProvider.System);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, cancellationToken);
        var throttle = EngineInUse.Find<RemoteThrottle>(scope.ServiceProvider);
        if (throttle is null || await throttle.CheckHealthAsync(cancellationToken).ConfigureAwait(false) is null)
        {
            return;
        }

        foreach (var address in throttle.Servers.Addresses.Where(address => address.Scheme is "http"))
        {
            if (await IsHttpPortAsync(address, ending.Token).ConfigureAwait(false))
            {
                throw new InvalidOperationException($"{address.Authority} {RemoteThrottle.HttpPortHint}");
            }
        }
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <remarks>The error of the gRPC call does not always tell, because the server closes the connection while the client still writes.</remarks>
    private static async Task<bool> IsHttpPortAsync(Uri address, CancellationToken cancellationToken) =>
        await IsLiveAsync(address, HttpVersion.Version11, cancellationToken).ConfigureAwait(false) == true
        && await IsLiveAsync(address, HttpVersion.Version20, cancellationToken).ConfigureAwait(false) is null
        && await IsLiveAsync(address, HttpVersion.Version11, cancellationToken).ConfigureAwait(false) == true;

    /// <returns>Whether the server's health endpoint reports success; null if there is no answer in this version of HTTP.</returns>
    private static async Task<bool?> IsLiveAsync(Uri address, Version version, CancellationToken cancellationToken)
    {
        using var http = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false });
        (http.DefaultRequestVersion, http.DefaultVersionPolicy) = (version, HttpVersionPolicy.RequestVersionExact);
        try
        {
            using var response = await http.GetAsync(new Uri(address, "/health/live"), HttpCompletionOption.ResponseHeadersRead, cancellationToken).ConfigureAwait(false);
            return response.IsSuccessStatusCode;
        }
        catch (Exception e) when (e is HttpRequestException or IOException or OperationCanceledException)
        {
            return null;
        }
    }
}
