using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Dashboard;
using Orleans.Diagnostics;
using Throttle.Client;
using Throttle.Client.Connections;
using Throttle.Client.Rules;
using Throttle.Core;
using Throttle.Core.Certificates;
using Throttle.Core.Inline;
using Throttle.Core.Regions;
using Throttle.Core.Rules;
using Throttle.Grains;
using Throttle.Grains.Stores;
using Throttle.Server.Hosting;
using Throttle.Server.Http;
using Throttle.Silo.Data;
using Throttle.Silo.Logging;
using Throttle.Silo.Stores;

namespace Throttle.Silo;

/// <summary>Keeps buckets and rules in a cluster. The server is one silo of the cluster.</summary>
public sealed partial class SiloEngine : IEngine, IAsyncDisposable
{
    private const string DashboardPath = "/dashboard";
    private const string OrleansSection = "Orleans";

    private readonly MemberOptions _member = new();
    private readonly BucketOptions _buckets = new();
    private readonly Func<IPAddress> _findAddress;
    private readonly bool _hasCommonClock;
    private MemberAddresses? _addresses;
    private SharedStore? _store;
    private StoreCircuit? _circuit;
    private string? _gatewayWarning;
    private DataFolder? _data;
    private bool _hasStore;
    private bool _isStarted;
    private bool _isStopping;

    /// <summary>Creates an engine with default options.</summary>
    public SiloEngine()
        : this(OwnAddress.Find)
    {
    }

    /// <param name="findAddress">Finds the address at which others reach this machine.</param>
    /// <param name="hasCommonClock">Whether all silos share the virtual clock. Only tests arrange this.</param>
    internal SiloEngine(Func<IPAddress> findAddress, bool hasCommonClock = false) => (_findAddress, _hasCommonClock) = (findAddress, hasCommonClock);

    /// <inheritdoc/>
    public IReadOnlyList<OptionSection> Options => [new("Cluster", _member), new("Buckets", _buckets)];

    /// <inheritdoc/>
    public IReadOnlyList<string> ForeignSections => [OrleansSection];

    /// <inheritdoc/>
    public IReadOnlyList<string> Meters => ["Microsoft.Orleans"];

    /// <inheritdoc/>
    public IReadOnlyList<string> Traces => [ActivitySources.ApplicationGrainActivitySourceName];

    /// <summary>Only for a silo that runs alone. In a cluster any silo may receive a change of the rules, and each silo has a rule file of its own.</summary>
    public bool WatchesRules => _member.Data is not null;

    /// <inheritdoc/>
    public IEnumerable<string> Check(ServerOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (_member is { Ca: not null, Certificate: null } && options.Certificate is null)
        {
            yield return "Cluster:Ca (--cluster-ca) needs a certificate of this silo; add Cluster:Certificate (--cluster-certificate) or Certificate (--certificate).";
        }

        foreach (var space in _buckets.FailClosedSpaces.Where(space => !InlineCall.IsSpace(space)))
        {
            yield return $"Buckets:FailClosedSpaces (--fail-closed-spaces) has '{ShownText.Of(space)}'; use names such as envoy, gubernator or redis.";
        }

        if (options.VirtualClock is null || _hasCommonClock)
        {
            yield break;
        }

        if ((_member.Redis ?? _member.Postgres ?? _member.Primary) is not null)
        {
            var other = _member.Redis is not null ? "Redis (--redis)" : _member.Postgres is not null ? "Postgres (--postgres)" : "Primary (--primary)";
            yield return $"VirtualClock (--virtual-clock) and Cluster:{other} are both given: "
                + "a virtual clock is for one silo alone; use one of them.";
        }

        if (_member.Data is not null)
        {
            yield return "VirtualClock (--virtual-clock) and Cluster:Data (--data) are both given: "
                + "stored data has the times of the real clock; use one of them.";
        }
    }

    /// <inheritdoc/>
    public async Task AddToAsync(WebApplicationBuilder builder, EngineContext context, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(context);
        var orleans = context.Configuration.GetSection(OrleansSection);
        _hasStore = _member.Store is not null || orleans.GetSection("Clustering").Exists();
        if (_member.Data is { } folder)
        {
            _data = orleans.GetChildren().Any()
                ? throw new ServerStartException(["Cluster:Data (--data) and the section Orleans of the configuration are both given, but both say where the data is; use one of them."])
                : DataFolder.Open(folder, _member.DiscardDamagedData);
            await _data.ForgetFailedStartsAsync().ConfigureAwait(false);
        }

        var isAlone = _data is not null || (context.Options.VirtualClock is not null && !_hasCommonClock);
        _addresses = await MemberAddresses.FindAsync(_member, _hasStore, isAlone, _findAddress, cancellationToken).ConfigureAwait(false);
        CheckPorts(context, _addresses);
        var certificate = CertificateOf(context.Options);
        if (certificate is not null)
        {
            ClusterEncryption.RequireSiloCertificate(certificate);
        }

        await ReachMembersAsync(certificate, context.Say, cancellationToken).ConfigureAwait(false);
        if (context.Configuration[_member.Redis is null ? "Cluster:PostgresFile" : "Cluster:RedisFile"] is { Length: > 0 } file)
        {
            _store?.Address.Reread = () => _member.ReadStore(file);
        }

        builder.Configuration.AddInMemoryCollection(orleans.AsEnumerable().Where(pair => pair.Value is not null));
        AddFilters(builder.Logging);
        OrleansLogs.AddTo(builder.Services);
        builder.UseOrleans(silo => new SiloSetup(_member, _buckets, _addresses, _store, _data, certificate).Configure(silo, orleans, context));
        if (builder.Services.Any(service => service.ServiceType == typeof(IPeerExchange)))
        {
            builder.Services.AddThrottleRegion();
        }

        builder.Services.AddThrottleClient(client => (client.Timeout, client.Unmatched) = (_buckets.AnswerTimeout, context.Options.Unmatched));
        builder.Services.AddSingleton<IStopResult, SiloStopResult>().AddSingleton<IFatalErrorHandler, FatalExit>();
        builder.Services.AddSingleton<INodeState, SiloState>().AddSingleton<IRuleFileAgreement, Agreement.RuleFileAgreement>();
    }

    /// <inheritdoc/>
    public IRules RulesOf(IServiceProvider services) => services.GetRequiredService<ClusterRules>();

    /// <inheritdoc/>
    public void MapEndpoints(IEndpointRouteBuilder routes)
    {
        ArgumentNullException.ThrowIfNull(routes);
        if (_data?.Damage is { } damage)
        {
            LogDamage(routes.ServiceProvider.GetRequiredService<ILogger<SiloEngine>>(), damage);
        }

        _circuit = routes.ServiceProvider.GetService<StoreCircuit>();
        var lifetime = routes.ServiceProvider.GetRequiredService<IHostApplicationLifetime>();
        lifetime.ApplicationStarted.Register(() => _isStarted = true);
        lifetime.ApplicationStopping.Register(() => _isStopping = true);
        if (_member.Dashboard)
        {
            var dashboard = routes.MapOrleansDashboard(DashboardPath);
            dashboard.ExcludeFromDescription();
            dashboard.RequireAuthorization(TokenPolicies.Read);
        }
    }

    /// <inheritdoc/>
    public void Describe(Banner banner)
    {
        ArgumentNullException.ThrowIfNull(banner);
        if (_data is not null)
        {
            banner.Say($"All data is kept in '{_data.Path}'{(_member.GatewayPort == 0 ? "" : $"; .NET clients ask at {_addresses!.Silo.Address}:{_member.GatewayPort}")}.");
            if (_data.Damage is { } damage)
            {
                banner.Say($"Warning: {damage}");
            }
        }
        else
        {
            DescribeMember(banner);
        }

        if (_gatewayWarning is not null)
        {
            banner.Say(_gatewayWarning);
        }

        if (_member.Dashboard)
        {
            banner.Say($"Dashboard: {banner.Address}{DashboardPath}");
        }
    }

    private void CheckPorts(EngineContext context, MemberAddresses addresses)
    {
        var ports = new SiloPorts(_member, addresses.ListenAddress);
        if (!addresses.IsAlone)
        {
            ports.CheckSilo();
        }

        // As with gRPC, a port that nobody has chosen must not keep a second server from starting.
        var isConfigured = context.Configuration["Cluster:GatewayPort"] is not null;
        var isDefault = !isConfigured && _member.GatewayPort == new MemberOptions().GatewayPort;
        _gatewayWarning = ports.CheckGateway(isOptional: isDefault);
        _gatewayWarning ??= OpenGateway.WarningOf(_member, context.Options, addresses.ListenAddress);
    }

    private void DescribeMember(Banner banner)
    {
        var silo = banner.Services.GetRequiredService<ILocalSiloDetails>().SiloAddress;
        var gateway = _member.GatewayPort == 0 ? "no gateway" : $"gateway {_addresses!.Silo.Address}:{_member.GatewayPort}";
        banner.Say($"Silo {silo.ToParsableString()} of cluster '{_member.ClusterId}', service '{_member.ServiceId}', {gateway}.");
        banner.Say(Membership());
        if (!_hasStore && RuleText.ForgottenAtRestart(banner.Rules) is { } warning)
        {
            banner.Say(warning);
        }
    }

    /// <inheritdoc/>
    public string? FaultOf(Exception e)
    {
        ArgumentNullException.ThrowIfNull(e);
        if (e is OrleansLifecycleCanceledException)
        {
            return ServerStartException.Stopped;
        }

        if (e.GetBaseException() is OrleansConfigurationException { Message: var fault })
        {
            return fault;
        }

        if (_addresses is null || e.GetBaseException() is not (AddressInUseException or SocketException { SocketErrorCode: SocketError.AddressAlreadyInUse }))
        {
            return null;
        }

        // The exception does not name the port. The gateway's was free just now, but for a single silo it is the only fixed one.
        var ports = new SiloPorts(_member, _addresses.ListenAddress);
        return _addresses.IsAlone ? ports.GatewayPortInUse : ports.SiloPortInUse;
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _data?.Dispose();
        return _store?.DisposeAsync() ?? ValueTask.CompletedTask;
    }

    private async Task ReachMembersAsync(CertificateFiles? certificate, Action<string> say, CancellationToken cancellationToken)
    {
        if (_member.Store is not null)
        {
            if (IPAddress.IsLoopback(_addresses!.Silo.Address))
            {
                say($"{_addresses.Silo.Address} is the advertised address, so only silos and clients on this machine can reach this silo.");
            }

            _store = await Members.WaitForStoreAsync(_member, say, cancellationToken).ConfigureAwait(false);
        }
        else if (_addresses is { Primary: not null, IsPrimary: false })
        {
            await Members.WaitForPrimaryAsync(_addresses, certificate, _member.JoinTimeout, say, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the certificate for the connections of the cluster; null if they are not encrypted.</summary>
    private CertificateFiles? CertificateOf(ServerOptions options) => _member switch
    {
        { Ca: null } => null,
        { Certificate: { } own } => new(own, _member.CertificateKey, _member.Ca),
        _ => new(options.Certificate!, options.CertificateKey, _member.Ca),
    };

    private string Membership() => _store is not null ? $"Members, rules and persisted buckets are in {_store.Address}."
        : _hasStore ? "The section Orleans of the configuration says where the list of members is kept."
        : _addresses!.IsAlone ? "This silo has a virtual clock, so no other can join. All data is kept in memory."
        : _addresses.IsPrimary ? $"This silo is the primary; others join with --primary {_addresses.Primary}. All data is kept in memory."
        : $"This silo has joined the primary at {_addresses.Primary}. All data is kept in memory.";

    private void AddFilters(ILoggingBuilder log)
    {
        // Storage in memory stops together with the silo. Every grain that still tries to write then would log a line or two.
        log.AddFilter("Orleans.Messaging", level => level >= LogLevel.Warning && !IsMemoryGoing())
            .AddFilter("Orleans.Storage.MemoryGrainStorage", level => level >= LogLevel.Warning && !IsMemoryGoing())
            .AddFilter("Orleans.Grain", level => level >= LogLevel.Warning && !IsMemoryGoing() && _circuit?.Problem is null)
            .AddFilter("Polly", level => level >= LogLevel.Warning && !IsMemoryGoing())
            .AddFilter("Throttle.Grains", level => level >= (_isStarted ? LogLevel.Information : LogLevel.Warning) && !IsMemoryGoing());

        // During an outage of the store, Orleans logs each attempt with a stack trace. StoreWatch logs the reason.
        foreach (var category in (string[])["Orleans.Runtime.MembershipService", "Orleans.Runtime.Catalog", "Orleans.Core.StateStorageBridge", typeof(RecordStorage).FullName!])
        {
            log.AddFilter(category, level => level >= LogLevel.Warning && _circuit?.Problem is null);
        }

        // An error that stops the start is thrown and reported once. This filter keeps Orleans from logging it a second time.
        log.AddFilter("Orleans.Runtime.SiloLifecycleSubject", level => level >= LogLevel.Warning && _isStarted)
            .AddFilter("Orleans.Runtime.Silo", level => level >= LogLevel.Warning && _isStarted);

        // The first check of each silo's watchdog measures from the start of the machine, not from the last check, and warns wrongly.
        log.AddFilter("Orleans.Runtime.Watchdog", LogLevel.Error)

            // Orleans logs each change of the membership under this name.
            .AddFilter("Throttle.Grains.Hosting.SiloAgent", LogLevel.Warning)

            // Anybody who reaches the port could fill the log with exceptions. RefusalLog writes the reasons.
            .AddFilter("Orleans.Connections.Security", LogLevel.None);

        bool IsMemoryGoing() => !_hasStore && _data is null && _isStopping;
    }

    [LoggerMessage(1, LogLevel.Error, "{Damage}")]
    private static partial void LogDamage(ILogger log, string damage);
}
