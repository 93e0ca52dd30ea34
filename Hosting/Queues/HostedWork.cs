using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Queues;

namespace Throttle.Hosting.Queues;

/// <summary>Connects work queues with the services of a host.</summary>
internal static class HostedWork
{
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
