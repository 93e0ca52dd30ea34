using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Throttle.Client;
using Throttle.Client.Deciding;
using Throttle.Core;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>The hosts of the whole table, on one virtual clock. The cells use them one after the other.</summary>
public sealed class TableHosts : IAsyncLifetime
{
    private IHost _plainClient = null!;
    private int _cells;

    internal ThrottleCluster Cluster { get; private set; } = null!;

    /// <summary>The clock of everything outside the cluster and its external client.</summary>
    internal TestClock Clock { get; private set; } = null!;

    internal TestClock ClientClock =>
        (TestClock)Cluster.Client.ServiceProvider.GetRequiredKeyedService<TimeProvider>(TimeProviderNames.Grains);

    internal ProtectedHandler Handler { get; private set; } = null!;

    internal ClusterEngine ClusterEngine { get; private set; } = null!;

    internal InProcessEngine LocalEngine { get; private set; } = null!;

    internal ReplicaEngine ReplicaEngine { get; private set; } = null!;

    /// <summary>The throttle of a silo, which the server asks too.</summary>
    internal IThrottle SiloThrottle => Cluster.Silos[0].ServiceProvider.GetRequiredService<IThrottle>();

    /// <summary>The throttle of the external client, which the applications ask too.</summary>
    internal LeaseWatch ClientThrottle { get; private set; } = null!;

    /// <summary>A client without any service of Throttle.</summary>
    internal IClusterClient PlainClient => _plainClient.Services.GetRequiredService<IClusterClient>();

    internal TableServer Server { get; private set; } = null!;

    /// <summary>The web application whose requests do not wait.</summary>
    internal TableApplication Application { get; private set; } = null!;

    internal TableApplication WaitingApplication { get; private set; } = null!;

    internal HttpClient Http { get; } = new() { Timeout = Patience.OfTest };

    public async Task InitializeAsync()
    {
        Cluster = await ThrottleCluster.StartAsync(new()
        {
            Silo = silo => silo.AddThrottleCallFilter(),
            Services = services => services.AddSingleton(_ => Handler),
        });
        await Cluster.OpenShardsAsync();
        Clock = new(Cluster.Time) { Changed = Cluster.Timers };
        Handler = new(Clock);
        LocalEngine = new(Clock);
        ReplicaEngine = new(Cluster);
        ClientThrottle = new(Cluster.Client.ServiceProvider.GetRequiredService<IThrottle>());
        _plainClient = await PlainClientHost.StartAsync(Cluster, Clock);
        ClusterEngine = new(Cluster, await CallersEngine.OfAsync(PlainClient.GetTokenBucket(Row.FirstRule)));
        Server = await TableServer.StartAsync(Cluster.Silos[0].ServiceProvider, Clock);
        Application = await TableApplication.StartAsync(this, TimeSpan.Zero);
        WaitingApplication = await TableApplication.StartAsync(this, Caller.LongestWait);
    }

    public async Task DisposeAsync()
    {
        Http.Dispose();
        await WaitingApplication.DisposeAsync();
        await Application.DisposeAsync();
        await Server.DisposeAsync();
        await _plainClient.StopAsync();
        _plainClient.Dispose();
        LocalEngine.Dispose();
        await ReplicaEngine.DisposeAsync();
        await Cluster.DisposeAsync();
    }

    internal int NextCell() => ++_cells;
}
