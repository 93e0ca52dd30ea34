using System.Reflection;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;
using Throttle.Core.Engine;
using Throttle.Server.Hosting;
using Throttle.Server.Http;

namespace Throttle.Server.Metrics;

/// <summary>Sends metrics and traces by OTLP, if the standard variables <c>OTEL_*</c> of the environment say so.</summary>
internal static class OtlpServices
{
    /// <summary>Returns the variables <c>OTEL_*</c> of the environment.</summary>
    public static IConfiguration ReadVariables() => new ConfigurationBuilder().AddInMemoryCollection(
        new ConfigurationBuilder().AddEnvironmentVariables().Build().AsEnumerable().Where(variable => variable.Key.StartsWith("OTEL_", StringComparison.Ordinal))).Build();

    /// <summary>Adds the exporters.</summary>
    /// <param name="builder">The builder of the server. Its configuration gets the variables, because OpenTelemetry reads further ones there.</param>
    /// <param name="variables">The variables <c>OTEL_*</c>.</param>
    /// <param name="sources">The activity sources of the engine and the protocols.</param>
    /// <exception cref="ServerStartException">A variable cannot be used.</exception>
    public static void AddOtlp(this WebApplicationBuilder builder, IConfiguration variables, IEnumerable<string> sources)
    {
        OtlpSignal metrics = new(variables, "METRICS"), traces = new(variables, "TRACES");
        OtlpSignal[] sent = [.. new[] { metrics, traces }.Where(signal => signal.IsSent)];
        if (sent.Length == 0)
        {
            return;
        }

        string[] faults = [.. sent.SelectMany(signal => signal.Check()).Distinct(StringComparer.Ordinal)];
        if (faults.Length > 0)
        {
            throw new ServerStartException(faults);
        }

        builder.Configuration.AddConfiguration(variables);
        var version = typeof(OtlpServices).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion;
        var telemetry = builder.Services.AddOpenTelemetry()
            .ConfigureResource(resource => resource.AddService("throttle", serviceVersion: version).AddEnvironmentVariableDetector());
        if (metrics.IsSent)
        {
            telemetry.WithMetrics(provider => provider.AddOtlpExporter(metrics.Configure));
        }

        if (traces.IsSent)
        {
            telemetry.WithTracing(provider => provider
                .AddAspNetCoreInstrumentation(requests =>
                {
                    requests.Filter = context => !HttpRoom.IsForOperators(context);

                    // This also covers requests that reach no endpoint, such as those without a token.
                    requests.EnrichWithHttpResponse = (span, _) => KeyInUrl.HideIn(span);
                })
                .AddSource([ThrottleTraces.SourceName, .. sources])
                .AddProcessor(new RequestedSpans())
                .AddOtlpExporter(traces.Configure));
        }
    }
}
