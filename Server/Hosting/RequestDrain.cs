using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.Extensions.Hosting;

namespace Throttle.Server.Hosting;

/// <summary>
/// Stops the fronts before the engine. First the server reports that it is not ready. After a delay it refuses new connections, and
/// requests in flight finish. They get at most two thirds of the time, so that a silo can hand over its buckets in the rest.
/// </summary>
internal sealed class RequestDrain(
    IServer server, IHostApplicationLifetime lifetime, ServerOptions options, WaitingRequests waiting, bool isAlone)
    : IHostedLifecycleService
{
    private int _hasDelayed;

    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        lifetime.StopApplication();

        // The host can be stopped twice, for example once more when it is disposed.
        if (Interlocked.Exchange(ref _hasDelayed, 1) == 0)
        {
            await Task.Delay(options.DrainDelay, options.DrainClock, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        // Nobody serves new callers while a single server waits. In a cluster, a wait may go on until just before the connections close.
        var forWaits = options.DrainTimeout * (isAlone ? 0.1 : 0.6);
        using var waits = new CancellationTokenSource(forWaits, options.DrainClock);
        using var cutting = waits.Token.Register(waiting.CutShort);
        using var share = new CancellationTokenSource(options.DrainTimeout * 2 / 3, options.DrainClock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(share.Token, cancellationToken);
        await server.StopAsync(either.Token).ConfigureAwait(false);
    }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
