using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Throttle.Core;
using Throttle.Core.Local;
using Throttle.Core.Queues;

namespace Throttle.Hosting.Queues;

/// <summary>Connects work queues with the services of a host.</summary>
internal static class HostedWork
{
    /// <summary>Adds <see cref="IWorkQueues"/> for the registered <see cref="LocalThrottle"/>, unless there are queues already.</summary>
    public static void TryAddLocalQueues(IServiceCollection services)
    {
        WorkLog.AddTo(services);
        services.TryAddSingleton<IWorkQueues>(provider => provider.GetRequiredService<IThrottle>() is LocalThrottle throttle
            ? new LocalWorkQueues(throttle, ProcessorsOf(provider))
            {
                OnFailure = provider.GetRequiredService<WorkLog>().Write,
                OnSlow = provider.GetRequiredService<WorkLog>().WriteSlow,
            }
            : throw new InvalidOperationException("IWorkQueues needs the throttle of AddThrottle or AddThrottleClient, but another IThrottle is registered."));
    }

    /// <summary>Returns a function that resolves the host's processors in a new scope.</summary>
    public static Func<IProcessorScope> ProcessorsOf(IServiceProvider services)
    {
        var scopes = services.GetRequiredService<IServiceScopeFactory>();
        return () => new Scope(scopes.CreateAsyncScope());
    }

    private sealed class Scope(AsyncServiceScope scope) : IProcessorScope
    {
        public IEnumerable<IWorkProcessor> Processors => scope.ServiceProvider.GetServices<IWorkProcessor>();

        public ValueTask DisposeAsync() => scope.DisposeAsync();
    }
}
