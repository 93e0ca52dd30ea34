using Microsoft.Extensions.DependencyInjection;

namespace Throttle.Tests.Cluster.Harness;

/// <summary>Lets a test decide what happens to each call that a silo sends.</summary>
internal sealed class CallFilter(Func<IOutgoingGrainCallContext, Task> invoke) : IOutgoingGrainCallFilter
{
    public void AddTo(IServiceCollection services) => services.AddSingleton<IOutgoingGrainCallFilter>(this);

    public Task Invoke(IOutgoingGrainCallContext context) => invoke(context);
}
