using Microsoft.Extensions.DependencyInjection;
using Orleans.Timers;

namespace Throttle.Testing;

/// <summary>
/// Keeps the timers of system targets, such as the agents that pull streams, off the fake clock. Orleans gives them the clock of grains.
/// </summary>
internal sealed class KitTimers(ITimerRegistry ofGrains, ITimerRegistry ofSystemTargets) : ITimerRegistry
{
    /// <summary>Replaces Orleans' registry with two of its kind. A registry of the test stays.</summary>
    public static void AddTo(IServiceCollection services)
    {
        var registry = services.LastOrDefault(service => service.ServiceType == typeof(ITimerRegistry))?.ImplementationType;
        if (registry?.Assembly == typeof(SystemTarget).Assembly)
        {
            services.AddSingleton<ITimerRegistry>(provider => Create(provider, registry));
        }
    }

    [Obsolete("Orleans has replaced it with RegisterGrainTimer.")]
    public IDisposable RegisterTimer(
        IGrainContext grainContext, Func<object?, Task> callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        RegistryOf(grainContext).RegisterTimer(grainContext, callback, state, dueTime, period);

    public IGrainTimer RegisterGrainTimer<TState>(
        IGrainContext grainContext, Func<TState, CancellationToken, Task> callback, TState state, GrainTimerCreationOptions options) =>
        RegistryOf(grainContext).RegisterGrainTimer(grainContext, callback, state, options);

    private static KitTimers Create(IServiceProvider services, Type registry)
    {
        var systemTime = services.GetRequiredKeyedService<TimeProvider>(TimeProviderNames.SystemTimers);
        var ofGrains = (ITimerRegistry)ActivatorUtilities.CreateInstance(services, registry);
        var ofSystemTargets = (ITimerRegistry)ActivatorUtilities.CreateInstance(services, registry, systemTime);
        return new(ofGrains, ofSystemTargets);
    }

    private ITimerRegistry RegistryOf(IGrainContext context) => context is SystemTarget ? ofSystemTargets : ofGrains;
}
