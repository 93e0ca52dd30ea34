using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry.Metrics;
using Throttle.Core;
using Throttle.Core.Budgets;
using Throttle.Core.Engine;
using Throttle.Hosting.Engines;

namespace Throttle.Server.Metrics;

/// <summary>
/// Adds the metrics of <c>/metrics</c>, which come from the engine, the HTTP server and the runtime. Labels contain rules, outcomes,
/// routes, methods and statuses, but never keys. Their number therefore grows with the rules, not with the clients.
/// </summary>
internal static class MetricsServices
{
    private const string RuntimeMeter = "System.Runtime";
    private const string ThreadPoolMeter = "Throttle.ThreadPool";

    /// <summary>The most rules that one metric distinguishes. Further rules are counted under <c>otel_metric_overflow</c>.</summary>
    private static readonly int MaxRules = MemoryBudget.FitCache(10_000, bytesEach: 2_300);

    /// <summary>The most series of any other metric. There are over a hundred, and each reserves its series at the start.</summary>
    private static readonly int MaxSeries = MemoryBudget.FitCache(2_000, bytesEach: 11_000);

    /// <summary>A server reserves up to 45 MB for its series. Tests start thousands of servers, so they set a lower limit.</summary>
    /// <remarks>It leaves Envoy's metrics alone, because a test counts their series.</remarks>
    private static readonly int? MostSeriesInTests = AppContext.GetData("Throttle.Tests.MostSeries") as int?;

    /// <summary>Adds the metrics. A protocol adds its own meter with <c>ConfigureOpenTelemetryMeterProvider</c>.</summary>
    public static void AddThrottleMetrics(this IServiceCollection services)
    {
        services.AddOpenTelemetry().WithMetrics(metrics => metrics
            .AddMeter(ThrottleInstruments.MeterName, ThreadPoolMeter, RuntimeMeter, "Microsoft.AspNetCore.Hosting", "Microsoft.AspNetCore.Server.Kestrel")
            .AddPrometheusExporter(prometheus =>
            {
                prometheus.ScopeInfoEnabled = false;
                prometheus.TargetInfoEnabled = false;
                prometheus.ScrapeResponseCacheDurationMilliseconds = 0;
            }));
        services.ConfigureOpenTelemetryMeterProvider((provider, metrics) =>
        {
            var meters = provider.GetRequiredService<IMeterFactory>();
            var throttle = EngineInUse.FindRegistered(provider) ?? provider.GetRequiredService<IThrottle>();
            MeasureThreadPool(meters.Create(ThreadPoolMeter));
            metrics.AddView(instrument => Configure(instrument, meters, throttle));
            metrics.AddView(instrument => ReferenceEquals(instrument.Meter.Scope, meters) ? UnderOldName(instrument) : null);
        });
    }

    /// <summary>Drops the metrics of other hosts and throttles in this process, and lets the engine have a series for each rule.</summary>
    private static MetricStreamConfiguration? Configure(Instrument instrument, IMeterFactory ownMeters, IThrottle ownThrottle)
    {
        var isForeign = instrument.Meter.Scope switch
        {
            IMeterFactory meters => !ReferenceEquals(meters, ownMeters),
            IThrottle throttle => !ReferenceEquals(throttle, ownThrottle),
            _ => false,
        };
        return (isForeign, instrument.Meter.Name, instrument.Name) switch
        {
            (true, _, _) or (_, _, "kestrel.connection.duration") => MetricStreamConfiguration.Drop,

            // The runtime declares these two as counters, although they can decrease. MeasureThreadPool provides them as gauges.
            (_, RuntimeMeter, "dotnet.thread_pool.thread.count" or "dotnet.thread_pool.queue.length") => MetricStreamConfiguration.Drop,

            // Prometheus reserves names that end in "count" for histograms.
            (_, RuntimeMeter, "dotnet.assembly.count" or "dotnet.process.cpu.count" or "dotnet.timer.count") =>
                new() { Name = instrument.Name.Replace(".count", ".current", StringComparison.Ordinal) },

            // These have no label for the rule, so they need no room for 10,000 series.
            (_, ThrottleInstruments.MeterName, "throttle.waiters" or "throttle.silos.unreachable" or "throttle.decision.duration" or "throttle.buckets.max"
                or "throttle.rules.version" or "throttle.requests" or "throttle.requests.unmatched" or "throttle.clock.difference") => new() { CardinalityLimit = 100 },
            (_, _, var name) when MostSeriesInTests is not null && !name.StartsWith("throttle.envoy.", StringComparison.Ordinal) =>
                new() { CardinalityLimit = MostSeriesInTests },
            (_, ThrottleInstruments.MeterName, var name) => new() { CardinalityLimit = MaxRules * OutcomesOf(name) },
            _ => new() { CardinalityLimit = MaxSeries },
        };
    }

    /// <summary>Returns the number of series that a rule has in a metric. Each series takes memory from the start.</summary>
    private static int OutcomesOf(string metric) => metric switch { "throttle.decisions" => 4, "throttle.work" => 8, _ => 1 };

    private static void MeasureThreadPool(Meter meter)
    {
        meter.CreateObservableGauge("dotnet.thread_pool.thread.current", () => ThreadPool.ThreadCount, "{thread}", "The number of threads in the thread pool.");
        meter.CreateObservableGauge(
            "dotnet.thread_pool.queue.length", () => ThreadPool.PendingWorkItemCount, "{work_item}", "The number of work items that wait for a thread of the pool.");
    }

    /// <summary>Exports the metrics of regions a second time, under their names from before version 0.1.0.</summary>
    private static MetricStreamConfiguration? UnderOldName(Instrument instrument) =>
        instrument.Name.Split('.') is ["throttle", "regions", ("sent" or "failures" or "received" or "unused" or "buckets" or "behind") and var name]
            ? new() { Name = $"throttle.replication.{name}", Description = $"The old name of {instrument.Name}." }
            : null;
}
