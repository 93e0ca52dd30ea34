using Microsoft.Extensions.Hosting;

namespace Throttle.Server.Hosting;

/// <summary>Runs after the hosted services that were added before it have started, and before the ports open.</summary>
internal sealed class StartStep(Func<CancellationToken, Task> run) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken) => run(cancellationToken);

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
