using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Throttle.Client.Filters;

namespace Throttle.Grains.Hosting;

/// <summary>Warns of a <see cref="ThrottleAttribute"/> that nothing enforces. The filter is not added by default, because it slows every grain call.</summary>
internal sealed partial class CallFilterCheck(IServiceProvider services, IOptions<GrainTypeOptions> grains, ILogger<CallFilterCheck> log)
    : ILifecycleParticipant<ISiloLifecycle>
{
    public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe<CallFilterCheck>(ServiceLifecycleStage.Active, _ =>
    {
        if (grains.Value.Classes.SelectMany(ThrottledMethod.AllOf).FirstOrDefault() is { } method
            && !services.GetServices<IIncomingGrainCallFilter>().OfType<ThrottleCallFilter>().Any())
        {
            LogIgnored(log, method.Name);
        }

        return Task.CompletedTask;
    });

    [LoggerMessage(1, LogLevel.Warning, "[Throttle] on {Method} limits nothing. Call AddThrottleCallFilter() on the silo")]
    private static partial void LogIgnored(ILogger log, string method);
}
