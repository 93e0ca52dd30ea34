using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Throttle.Client;

namespace Throttle.Tests.Cluster.Harness;

internal static class TimeoutClocks
{
    /// <summary>Lets a clock measure the time-outs of an application's calls, and of its start.</summary>
    public static void AddTo(this SkippingClock clock, IServiceCollection services)
    {
        services.AddKeyedSingleton<TimeProvider>(TimeProviderNames.Messaging, clock);
        services.AddSingleton(new ContactClock(clock));

        // As in production, Throttle's time-out ends long before that of Orleans.
        services.Configure<ClientMessagingOptions>(messaging => messaging.ResponseTimeout = 15 * Patience.OfCall);
    }

    /// <summary>Keeps a skip of <see cref="ClusterSetup.SiloTimeouts"/> from ending the open calls of Orleans, too.</summary>
    public static ISiloBuilder OutlastSkips(this ISiloBuilder silo) => silo.Configure<SiloMessagingOptions>(messaging =>
    {
        messaging.ResponseTimeout = TimeSpan.FromDays(1);

        // This one applies to the calls between the agents of silos.
        messaging.SystemResponseTimeout = TimeSpan.FromDays(1);
    });
}
