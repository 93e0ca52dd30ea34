using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Server.Hosting;
using Throttle.Server.Metrics;
using Throttle.Server.Webhooks;

namespace Throttle.Server;

/// <summary>Builds a server from an engine, the fronts, and the options of all of them.</summary>
public sealed class ServerBuilder
{
    private readonly IReadOnlyList<IEngine> _engines;
    private IConfiguration _configuration = new ConfigurationBuilder().Build();

    /// <summary>Creates a builder with every front and default options.</summary>
    /// <param name="engines">One or more engines. The server uses an engine that has at least one option set, or else the first engine.</param>
    public ServerBuilder(params IReadOnlyList<IEngine> engines)
    {
        ArgumentOutOfRangeException.ThrowIfZero(engines.Count);
        _engines = engines;
        Fronts = Server.Fronts.CreateAll();
        Table = new OptionTable(
        [
            new("", Options),
            .. Fronts.SelectMany(front => front.Options),
            new("Webhooks", Webhooks),
            .. engines.SelectMany(engine => engine.Options),
        ]);
    }

    /// <summary>The options that do not depend on the engine.</summary>
    public ServerOptions Options { get; } = new();

    /// <summary>The options for deliveries to webhooks.</summary>
    public WebhookOptions Webhooks { get; } = new();

    /// <summary>All options, including those of the fronts and the engines.</summary>
    public OptionTable Table { get; }

    internal IReadOnlyList<IFront> Fronts { get; }

    /// <summary>The standard variables <c>OTEL_*</c>, which say where metrics and traces are sent.</summary>
    internal IConfiguration Telemetry { get; set; } = OtlpServices.ReadVariables();

    /// <summary>Adds services before those of the engine. Only tests set it.</summary>
    internal Action<IServiceCollection>? AddServices { get; init; }

    /// <summary>Replaces the measurement that tells when to shed load. Only tests set it.</summary>
    internal Func<bool>? IsBehind { get; init; }

    internal bool LogsJson => LogFormat.IsJson(_configuration);

    /// <summary>Returns the options of one part of the server, by their type.</summary>
    /// <exception cref="InvalidOperationException">No part has such options.</exception>
    public T Get<T>()
        where T : class => Table.Sections.Select(section => section.Values).OfType<T>().Single();

    /// <summary>Reads options from <c>appsettings.json</c>, the environment and the command line. Later sources override earlier ones.</summary>
    /// <param name="folder">The folder of the file. The file may be missing.</param>
    /// <param name="commandLine">The keys and values of the command line.</param>
    /// <exception cref="ServerStartException">Names or values are wrong. The exception lists all faults.</exception>
    public void Bind(string folder, IReadOnlyDictionary<string, string?> commandLine)
    {
        string[] foreign = [.. _engines.SelectMany(engine => engine.ForeignSections)];
        _configuration = ServerConfiguration.Read(folder, commandLine, Table.All, foreign, out var unknown);
        var secrets = ReadSecrets(foreign);
        var unread = Table.Bind(_configuration);
        if (Options is { AdminToken: null, AdminTokenFile: null } && Environment.GetEnvironmentVariable(ServerConfiguration.TokenVariable) is { Length: > 0 } token)
        {
            Options.AdminToken = token;
        }

        IReadOnlyList<string> all =
        [
            .. unknown,
            .. secrets,
            .. unread,
            .. LogFormat.FaultsOf(_configuration),
            .. LogLevels.FaultsOf(_configuration.GetSection(ServerConfiguration.LoggingSection)),
            .. Check(),
        ];
        if (all.Count > 0)
        {
            throw new ServerStartException(all);
        }
    }

    /// <summary>Prepares the process for the engine. Only a program that runs nothing but this server may call it, before its first socket.</summary>
    internal void PrepareProcess()
    {
        if (Choose().UsesSocketThreads)
        {
            SocketThreads.Use();
        }
    }

    /// <summary>Starts the server. It accepts requests when the returned task completes.</summary>
    /// <param name="say">Receives a message if the start has to wait; may be null.</param>
    /// <param name="cancellationToken">Cancels the start.</param>
    /// <exception cref="ServerStartException">The server cannot start because of an error that the user can correct. The exception lists
    /// all faulty options.</exception>
    public Task<ThrottleServer> StartAsync(Action<string>? say = null, CancellationToken cancellationToken = default)
    {
        var faults = Check();
        return faults.Count > 0
            ? throw new ServerStartException(faults)
            : ThrottleServer.StartAsync(this, Choose(), _configuration, say ?? (_ => { }), cancellationToken);
    }

    /// <summary>Returns the path of the file from which a secret setting was read; null for none.</summary>
    internal string? FileOf(string key) => _configuration[key + SecretFiles.Suffix] is { Length: > 0 } path ? path : null;

    /// <summary>Reads the files of secret options, of providers' connection strings, and of OpenTelemetry's headers. Returns the faults.</summary>
    private List<string> ReadSecrets(IEnumerable<string> sections)
    {
        var settings = Table.All.Where(option => option.Secret is not null).Select(option => option.Key)
            .Concat(sections.SelectMany(section => KeysOf(_configuration.GetSection(section), ":ConnectionStringFile")));
        return
        [
            .. settings.Select(key => SecretFiles.Resolve(_configuration, key[..^SecretFiles.Suffix.Length], key)).OfType<string>(),
            .. KeysOf(Telemetry, "_HEADERS_FILE").Select(key => SecretFiles.Resolve(Telemetry, key[..^"_FILE".Length], key)).OfType<string>(),
        ];

        static List<string> KeysOf(IConfiguration source, string end) =>
            [.. source.AsEnumerable().Select(pair => pair.Key).Where(key => key.EndsWith(end, StringComparison.OrdinalIgnoreCase))];
    }

    private IReadOnlyList<string> Check() => [.. Table.Check(), .. Choose().Check(Options)];

    /// <summary>Returns the last engine that has an option set. The cluster's engine is last, so <c>--cluster</c> selects it.</summary>
    private IEngine Choose() => _engines.LastOrDefault(engine => HasOption(engine) || HasSection(engine)) ?? _engines[0];

    private bool HasOption(IEngine engine) => Table.All.Any(option => option.IsGiven && engine.Options.Contains(option.Section));

    private bool HasSection(IEngine engine) => engine.ForeignSections.Any(section => _configuration.GetSection(section).Exists());
}
