using System.Collections.Concurrent;
using System.Threading.Channels;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Orleans.Configuration;
using Orleans.Serialization;
using Orleans.Storage;
using Orleans.TestingHost;
using Throttle.Client;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Grains;

namespace Throttle.Testing;

/// <summary>Controls Throttle in a test cluster; <c>AddThrottle</c> on the cluster's builder returns it. Safe for concurrent use.</summary>
public sealed class ThrottleTestKit
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);
    private readonly RuleSet _rules;
    private readonly ConcurrentDictionary<(string, GrainId), SharedStorage.Entry> _records = new();
    private readonly Channel<WorkDelivery> _deliveries = Channel.CreateUnbounded<WorkDelivery>();

    internal ThrottleTestKit(RuleSet rules) => _rules = rules;

    /// <summary>
    /// The clock of all buckets, leases and grain timers, and the injected <see cref="TimeProvider"/>. It stands still until the test advances it,
    /// and starts on 1 January 2100, 00:00 UTC: Orleans compares a grain's keep-alive time with the real clock, and would collect used buckets
    /// under an earlier date. Streams and reminders keep real time.
    /// </summary>
    public VirtualTimeProvider Clock { get; } = new(new(2100, 1, 1, 0, 0, 0, TimeSpan.Zero));

    /// <summary>Waits for the next delivery of queued work that no <see cref="IWorkProcessor"/> of the application accepts.</summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="TimeoutException">Nothing was delivered within a minute of real time.</exception>
    public async Task<WorkDelivery> NextDeliveryAsync(CancellationToken cancellationToken = default)
    {
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        waiting.CancelAfter(Patience);
        try
        {
            return await _deliveries.Reader.ReadAsync(waiting.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new TimeoutException($"No work was delivered by {Clock.GetUtcNow():O} of the fake clock; advance Clock until an item is due.");
        }
    }

    internal void AddTo(ISiloBuilder silo)
    {
        var services = silo.AddThrottleGrains(options => options.WarnsOfUnsweptStorage = false).AddThrottleCallFilter().Services;
        services.PostConfigure<BucketGrainOptions>(options => options.FirstRules = _rules.Rules.IsEmpty ? options.FirstRules : _rules);
        services.TryAddKeyedSingleton<IGrainStorage>(ThrottleProviders.Storage, (provider, _) => new SharedStorage(_records, provider.GetRequiredService<Serializer>()));
        services.AddScoped<IWorkProcessor>(provider => new WorkRecorder(_deliveries, provider));
        KitTimers.AddTo(services);
        AddTo(services);
    }

    internal void AddTo(IServiceCollection services)
    {
        // Grains and services that inject a clock get the fake one, unless the test has registered its own.
        if (services.LastOrDefault(service => service is { IsKeyedService: false } && service.ServiceType == typeof(TimeProvider)) is not { } present
            || present.ImplementationInstance == TimeProvider.System)
        {
            services.UseTimeProviderForBackgroundAreas(TimeProvider.System);
            services.AddSingleton(provider => provider.GetRequiredKeyedService<TimeProvider>(TimeProviderNames.Grains));

            // Orleans' distributed directory injects that clock, too. Its leases would outlast a killed silo until the test moves the clock.
            services.PostConfigure<GrainDirectoryOptions>(directory => directory.RangeLeaseDuration = TimeSpan.Zero);
        }

        // A slow machine must not turn into an on-error answer, and prefetched permits would blur the counts.
        services.AddKeyedSingleton<TimeProvider>(TimeProviderNames.Grains, Clock)
            .AddThrottleClient(options => (options.Timeout, options.MaxPrefetch) = (ThrottleClientOptions.MaxTimeout, 0));
    }
}
