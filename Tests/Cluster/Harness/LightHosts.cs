using System.Diagnostics;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Serialization.Configuration;
using Throttle.Grains;
using Throttle.Grains.MemberTables;

namespace Throttle.Tests.Cluster.Harness;

/// <summary>
/// Spares every host of this process the waits and the work of a start that few tests are about. A test's own options win. Silos that run as
/// processes have the defaults.
/// </summary>
internal sealed class LightHosts : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>
{
    public void OnNext(DiagnosticListener value)
    {
        if (value.Name == "Microsoft.Extensions.Hosting")
        {
            value.Subscribe(this);
        }
    }

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (value is { Key: "HostBuilding", Value: IHostBuilder host })
        {
            host.ConfigureServices(Lighten);
        }
    }

    public void OnCompleted()
    {
    }

    public void OnError(Exception error)
    {
    }

    [ModuleInitializer]
    internal static void Install() => DiagnosticListener.AllListeners.Subscribe(new LightHosts());

    private static void Lighten(IServiceCollection services)
    {
        SharedTypeNames.AddTo(services);

        // The default cache takes 18 MB while it is empty.
        SetDefault<GrainDirectoryOptions>(services, directory => directory.CacheSize = 5_000);
        SetDefault<TypeManifestOptions>(services, types => types.EnableConfigurationAnalysis = false);
        SetDefault<BucketGrainOptions>(services, buckets => buckets.OpensUnusedShards = false);
        SetDefault<MembershipTiming>(services, timing =>
        {
            timing.FoundingDelay = TimeSpan.Zero;
            timing.SignInterval = TimeSpan.FromMilliseconds(200);
        });
    }

    private static void SetDefault<T>(IServiceCollection services, Action<T> configure)
        where T : class => services.Insert(0, ServiceDescriptor.Singleton<IConfigureOptions<T>>(new ConfigureOptions<T>(configure)));
}
