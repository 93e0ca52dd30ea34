using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Throttle.Core;
using Throttle.Core.Certificates;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Server.Access;
using Throttle.Server.Hosting;
using Throttle.Server.Http;
using Throttle.Server.Metrics;
using Throttle.Server.RuleFiles;
using Throttle.Server.Webhooks;

namespace Throttle.Server;

/// <summary>A running server: an engine with its fronts. SIGTERM and SIGINT stop it after requests in flight have finished.</summary>
public sealed partial class ThrottleServer : IAsyncDisposable
{
    private readonly ServerOptions _options;
    private readonly IEngine _engine;
    private readonly IReadOnlyList<IFront> _parts;
    private readonly IReadOnlyList<Listener> _listeners;
    private readonly ThrottleApiOptions _api;
    private readonly RuleFile _rules;
    private readonly CertificateFiles? _certificate;
    private TokenSource? _tokens;
    private WebApplication? _app;
    private StopTime? _stopTime;

    private ThrottleServer(ServerBuilder builder, IEngine engine, RuleFile rules, TimeProvider clock)
    {
        (_options, _engine, _rules) = (builder.Options, engine, rules);
        _parts = [.. builder.Fronts, engine];
        _listeners = Listener.WithoutTaken([.. _options.Urls.Select(url => new Listener(url)), .. _parts.SelectMany(part => part.Listeners)]);
        _certificate = _options.Certificate is { } certificate ? new(certificate, _options.CertificateKey, _options.ClientCa)
            : _listeners.FirstOrDefault(listener => listener.IsEncrypted) is { } encrypted
                ? throw new ServerStartException([$"{encrypted.Address} is for encrypted connections, which need --certificate."])
            : null;
        IsAdminTokenGenerated = !_listeners.All(listener => listener.IsLoopback) && _options is { AdminToken: null, AdminTokenFile: null, Tokens: null };
        _api = new ThrottleApiOptions
        {
            AdminToken = _options.AdminTokenFile is { } file ? AdminTokenFile.Read(file) : IsAdminTokenGenerated ? AdminTokens.Generate() : _options.AdminToken,
            AskNeedsToken = _options.AskNeedsToken,
            Clock = clock,
            RuleFileError = () => RuleFileError,
            RuleFileKept = () => rules.KeptPath,
            Warning = () => _certificate?.WarningAt(TimeProvider.System.GetUtcNow()),
        };
    }

    /// <summary>The addresses of the HTTP server, with their actual ports.</summary>
    public IReadOnlyList<string> Addresses => [.. _listeners.Where(listener => listener.IsHttp).Select(listener => listener.Address)];

    /// <summary>All addresses on which the server listens.</summary>
    public IReadOnlyList<Listener> Listeners => _listeners;

    /// <summary>The rules in force.</summary>
    public IRules Rules => Services.GetRequiredService<IRules>();

    /// <summary>The throttle of this server.</summary>
    public IThrottle Throttle => Services.GetRequiredService<IThrottle>();

    /// <summary>The token for edits and resets, configured or generated; null if they need none.</summary>
    public string? AdminToken => _api.AdminToken;

    /// <summary>Whether a caller needs a token to take permits.</summary>
    public bool AskNeedsToken => _options.AskNeedsToken;

    /// <summary>Whether the server generated the token. If so, the user must be shown the token.</summary>
    public bool IsAdminTokenGenerated { get; }

    /// <summary>The virtual clock, which only moves on request; null if the server uses the machine's clock.</summary>
    public VirtualTimeProvider? VirtualClock => _api.Clock as VirtualTimeProvider;

    /// <summary>The server's services.</summary>
    public IServiceProvider Services => _app!.Services;

    internal static async Task<ThrottleServer> StartAsync(
        ServerBuilder builder, IEngine engine, IConfiguration configuration, Action<string> say, CancellationToken cancellationToken)
    {
        ThrottleServer? server = null;
        try
        {
            var rules = await RuleFile.OpenAsync(builder.Options.Rules, new RuleFileOptions { IsWatched = false }, cancellationToken).ConfigureAwait(false);
            server = new ThrottleServer(builder, engine, rules, builder.Options.VirtualClock is { } start ? new VirtualTimeProvider(start) : TimeProvider.System);
            server._tokens = builder.Options.Tokens is { } tokens
                ? await TokenSource.OpenAsync(tokens, new RuleFileOptions(), cancellationToken).ConfigureAwait(false)
                : null;
            foreach (var part in server._parts)
            {
                await part.OpenAsync(cancellationToken).ConfigureAwait(false);
            }

            server._app = await server.BuildAsync(builder, configuration, say, cancellationToken).ConfigureAwait(false);
            await server._app.StartAsync(cancellationToken).ConfigureAwait(false);
            if (!engine.WatchesRules)
            {
                await server.FollowFilesAsync(cancellationToken).ConfigureAwait(false);
            }

            return server;
        }
        catch (Exception e)
        {
            await (server?.GiveUpAsync() ?? Task.CompletedTask).ConfigureAwait(false);
            if (e is not ServerStartException && FaultOf(e, builder.Options, server, engine) is { } fault)
            {
                throw new ServerStartException([fault], e);
            }

            throw;
        }
    }

    /// <summary>Completes after a signal or <see cref="StopAsync"/> has stopped the server.</summary>
    public async Task WaitForShutdownAsync(CancellationToken cancellationToken = default)
    {
        await WaitForStoppingAsync(cancellationToken).ConfigureAwait(false);
        _stopTime!.Allow();
        await _app!.WaitForShutdownAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Waits for the stop to begin, and then for the task that ends with it.</summary>
    /// <returns>False if the stop has overrun its time.</returns>
    internal async Task<bool> StopsInTimeAsync(Task stop)
    {
        await WaitForStoppingAsync(CancellationToken.None).ConfigureAwait(false);
        return await _stopTime!.EndsInTimeAsync(stop, TimeProvider.System).ConfigureAwait(false);
    }

    private async Task WaitForStoppingAsync(CancellationToken cancellationToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(_app!.Lifetime.ApplicationStopping, cancellationToken);
        await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, either.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
    }

    /// <summary>Reports the server as not ready, finishes requests in flight, hands buckets over to other silos, and stops.</summary>
    public Task StopAsync(CancellationToken cancellationToken = default)
    {
        _stopTime!.Allow();
        return _app!.StopAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await (Interlocked.Exchange(ref _source, null)?.DisposeAsync() ?? default).ConfigureAwait(false);
        if (_app is not null)
        {
            await _app.DisposeAsync().ConfigureAwait(false);
        }

        await (_tokens?.DisposeAsync() ?? default).ConfigureAwait(false);
        await _rules.DisposeAsync().ConfigureAwait(false);
        foreach (var part in _parts.OfType<IAsyncDisposable>())
        {
            await part.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Writes the server's addresses, its rules and example commands.</summary>
    public void Show(TextWriter output)
    {
        ArgumentNullException.ThrowIfNull(output);
        var banner = new Banner(NodeAddresses.Reachable(Addresses), Services, Rules.Current);
        foreach (var part in _parts)
        {
            part.Describe(banner);
        }

        BannerText.Write(output, banner, this, _options, _rules);
    }

    private static string? FaultOf(Exception e, ServerOptions options, ThrottleServer? server, IEngine engine) => e switch
    {
        InvalidRulesException faulty => options.Rules is null ? faulty.Message : Errors.OfFile(options.Rules, faulty.Faults),
        _ when server?._listeners.Select(listener => listener.FaultOf(e)).OfType<string>().FirstOrDefault() is { } taken => taken,
        _ when engine.FaultOf(e) is { } fault => fault,

        // The exception for a port in use contains the address. The one for a foreign address or a privileged port does not.
        SocketException => $"Cannot listen on {string.Join(' ', server?._listeners.Select(listener => listener.Address) ?? [])}: {e.Message}.",
        ArgumentException misuse => Errors.WithoutParameter(misuse),
        IOException or UnauthorizedAccessException => Errors.FirstLine(e),
        _ => null,
    };

    private async Task<WebApplication> BuildAsync(ServerBuilder options, IConfiguration configuration, Action<string> say, CancellationToken cancellationToken)
    {
        // The builder reads no configuration, so that no setting of the environment can open another port.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        var delay = new PoolDelay();
        var room = new HttpRoom(_options, options.IsBehind ?? (() => delay.IsTooLong));
        builder.WebHost.UseKestrelCore().ConfigureKestrel(HeaderLimits.ApplyTo).ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.MaxRequestBodySize = ApiLimits.MaxRulesBodyBytes + 1;
            foreach (var listener in _listeners)
            {
                listener.Open(kestrel, _certificate, http => http.Use(next => connection => room.ConnectAsync(connection, next)));
            }
        });
        AddTransport(builder.Services);
        HttpRoom.AddTo(builder.Services);
        builder.Services.AddHostedService(_ => delay);
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = _options.DrainDelay + _options.DrainTimeout);
        builder.Services.AddSingleton(_options);
        builder.Services.AddHostedService(services => ActivatorUtilities.CreateInstance<RequestDrain>(services, _engine.WatchesRules));
        options.Webhooks.Allow ??= _listeners.All(listener => listener.IsLoopback) ? null : [];
        options.Webhooks.AllowName = "--webhook-allow";
        builder.Services.AddThrottleWebhooks(_api.Clock, options.Webhooks);
        builder.Services.AddThrottleApi(_api, _parts, _tokens);
        builder.AddOtlp(options.Telemetry, _parts.SelectMany(part => part.Traces));
        options.AddServices?.Invoke(builder.Services);
        await _engine.AddToAsync(builder, new(_options, _api.Clock, _rules.Current, _rules.Path, configuration, say), cancellationToken).ConfigureAwait(false);
        AddRules(builder.Services);
        AddReloading(builder.Services, options);
        FollowFilesBeforeListening(builder.Services);

        // The log levels of the user come after those of the engine, and therefore override them.
        LogLevels.Add(builder.Logging, configuration.GetSection(ServerConfiguration.LoggingSection), _options.Log);
        var app = builder.Build();
        _stopTime = ActivatorUtilities.CreateInstance<StopTime>(app.Services);
        LogFiles(FileLogOf(app.Services));
        room.AddTo(app);
        app.UseThrottleProblems();
        app.MapThrottle();
        return app;
    }

    private void AddTransport(IServiceCollection services)
    {
        services.AddSingleton<IMemoryPoolFactory<byte>, UnpinnedBuffers>();
        if (_engine.UsesSocketThreads && SocketThreads.AreUsed)
        {
            services.AddSingleton<IConnectionListenerFactory>(provider => ActivatorUtilities.CreateInstance<SocketThreadTransport>(provider, _listeners));
        }
    }

    /// <summary>Stops a server that failed to start. A silo that has already joined its cluster leaves it properly.</summary>
    private async Task GiveUpAsync()
    {
        await (_app?.StopAsync(CancellationToken.None) ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await DisposeAsync().ConfigureAwait(false);
    }
}
