using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Throttle.Client;
using Throttle.Core.Time;

namespace Throttle.Grains.Lifecycle;

/// <summary>Orleans' lifecycle, whose stop can leave the membership table alone.</summary>
/// <remarks>
/// Orleans writes a dead row even for a silo that never had one, and other silos take that row for a crash. If the
/// table was not opened yet, Orleans tries for a minute instead.
/// </remarks>
internal sealed class GuardedLifecycle(
    ILogger<SiloLifecycleSubject> log, ILocalSiloDetails self, SiloLife life, ContactClock? clock = null)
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
        if (observerName != "MembershipAgent")
        {
            return base.Subscribe(observerName, stage, observer);
        }

        var subscription = base.Subscribe(observerName, stage, new BoundedStop(observer, life, clock?.Time ?? TimeProvider.System));
        if (stage < ServiceLifecycleStage.RuntimeServices)
        {
            _deadRowStep = subscription;
        }

        return subscription;
    }

    public override async Task OnStop(CancellationToken cancellationToken = default)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, life.WithoutTable);
        await base.OnStop(ending.Token);
    }

    public void SkipDeadRow() => _deadRowStep?.Dispose();

    /// <summary>Ends a step soon after the stop's time-out. Orleans would retry a failing membership table for minutes.</summary>
    private sealed class BoundedStop(ILifecycleObserver step, SiloLife life, TimeProvider time) : ILifecycleObserver
    {
        private static readonly TimeSpan AfterTimeout = TimeSpan.FromSeconds(5);

        public Task OnStart(CancellationToken cancellationToken = default) => step.OnStart(cancellationToken);

        public async Task OnStop(CancellationToken cancellationToken = default)
        {
            var stopping = step.OnStop(cancellationToken);
            stopping.Ignore();
            await stopping.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!life.WithoutTable.IsCancellationRequested)
            {
                await stopping.WaitAsync(Timeouts.OfStep(AfterTimeout, time), time, CancellationToken.None).ConfigureAwait(false);
            }
        }
    }
}
