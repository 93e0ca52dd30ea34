using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Throttle.Grains.Lifecycle;

/// <summary>Orleans' lifecycle, whose stop can leave the membership table alone.</summary>
/// <remarks>
/// Orleans writes a dead row even for a silo that never had one, and other silos take that row for a crash. If the
/// table was not opened yet, Orleans tries for a minute instead.
/// </remarks>
internal sealed class GuardedLifecycle(ILogger<SiloLifecycleSubject> log, ILocalSiloDetails self)
    : SiloLifecycleSubject(log, self)
{
    private IDisposable? _deadRowStep;

    /// <summary>Replaces Orleans' default lifecycle, but not one of the application.</summary>
    public static void AddTo(IServiceCollection services)
    {
        var registered = services.FirstOrDefault(
            service => !service.IsKeyedService && service.ImplementationType == typeof(SiloLifecycleSubject));
        if (registered is not null)
        {
            var place = services.IndexOf(registered);
            services[place] = ServiceDescriptor.Singleton(registered.ServiceType, typeof(GuardedLifecycle));
        }
    }

    public override IDisposable Subscribe(string observerName, int stage, ILifecycleObserver observer)
    {
        var subscription = base.Subscribe(observerName, stage, observer);
        if (observerName == "MembershipAgent" && stage < ServiceLifecycleStage.RuntimeServices)
        {
            _deadRowStep = subscription;
        }

        return subscription;
    }

    public void SkipDeadRow() => _deadRowStep?.Dispose();
}
