using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;
using Throttle.Server;
using Throttle.Server.Local;
using Throttle.Silo;

namespace Throttle.Tests.Browser;

/// <summary>One node, or a cluster, in this process, with the console of its first server.</summary>
internal sealed class ConsoleServer : IAsyncDisposable
{
    private const string Token = "the-operator's-token";

    private const string Rules = """
        version: 1
        rules:
          - { id: api, match: { path: /api/** }, key: [customer], limit: { algorithm: token-bucket, capacity: 5, refill: 1/h } }
          - { id: pages, match: { path: /pages/** }, key: [customer], limit: { algorithm: sliding-window, limit: 1000, window: 1m } }
          - { id: login, match: { path: /login }, key: [ip], limit: { algorithm: sliding-log, limit: 1, window: 1h }, mode: shadow }
        """;

    private readonly TempFolder _folder = new();
    private readonly List<ThrottleServer> _servers = [];
    private readonly string _primary = FreePorts.Take().ToString(CultureInfo.InvariantCulture);
    private readonly HttpClient _client = new() { DefaultRequestHeaders = { Authorization = new AuthenticationHeaderValue("Bearer", Token) } };

    private ConsoleServer()
    {
    }

    /// <summary>The address of the first server.</summary>
    public Uri Address => new(_servers[0].Addresses[0]);

    /// <summary>The services of the first server.</summary>
    public IServiceProvider Services => _servers[0].Services;

    /// <summary>The clock of the silos' time-outs.</summary>
    public SkippingClock Timeouts { get; } = new();

    /// <summary>Starts the servers.</summary>
    /// <param name="silos">The number of silos; 0 for a node without Orleans.</param>
    /// <param name="text">The rule file.</param>
    /// <param name="isReadOnly">Whether the file is the only source of the rules.</param>
    public static async Task<ConsoleServer> StartAsync(int silos, string text = Rules, bool isReadOnly = false)
    {
        var server = new ConsoleServer();
        var rules = server._folder.Write("rules.yaml", text);
        for (var i = 0; i < Math.Max(1, silos); i++)
        {
            var builder = new ServerBuilder(silos == 0 ? new LocalEngine() : new SiloEngine())
            {
                AddServices = services => services.AddKeyedSingleton<TimeProvider>(TimeProviderNames.Messaging, server.Timeouts),
            };
            var options = new Dictionary<string, string?>
            {
                ["Urls"] = "http://127.0.0.1:0",
                ["Redis:Port"] = "0",
                ["Grpc:Port"] = "0",
                ["Rules"] = rules,
                ["RulesReadOnly"] = $"{isReadOnly}",
                ["AdminToken"] = Token,
            };
            if (silos > 0)
            {
                options["Cluster:Primary"] = $"127.0.0.1:{server._primary}";
                options["Cluster:SiloPort"] = i == 0 ? server._primary : FreePorts.Take().ToString(CultureInfo.InvariantCulture);
                options["Cluster:GatewayPort"] = "0";
                options["Cluster:DetectionTime"] = Patience.OfDetection;
            }

            builder.Bind("/no/such/folder", options);
            server._servers.Add(await builder.StartAsync());
        }

        return server;
    }

    /// <summary>Starts one more silo, as a process of its own.</summary>
    public async Task<TestProcess> StartProcessAsync()
    {
        var silo = TestProcess.Start(
            "dotnet",
            typeof(SiloEngine).Assembly.Location,
            "--urls", "http://127.0.0.1:0",
            "--redis-port", "0",
            "--grpc-port", "0",
            "--admin-token", Token,
            "--rules", _folder.PathOf("rules.yaml"),
            "--primary", $"127.0.0.1:{_primary}",
            "--silo-port", FreePorts.Take().ToString(CultureInfo.InvariantCulture),
            "--gateway-port", "0",
            "--detection-time", Patience.OfDetection);
        await silo.WaitForOutputAsync("throttle listens on");
        return silo;
    }

    /// <summary>Asks for permits, one after the other.</summary>
    /// <returns>The number of refused requests.</returns>
    public async Task<int> AskAsync(string attributes, int times)
    {
        var refused = 0;
        for (var i = 0; i < times; i++)
        {
            using var answer = await _client.PostAsync(
                new Uri(new Uri(_servers[i % _servers.Count].Addresses[0]), "/v1/acquire"), new StringContent($$"""{"attributes":{{attributes}}}"""));
            refused += answer.StatusCode == HttpStatusCode.TooManyRequests ? 1 : 0;
        }

        return refused;
    }

    /// <summary>Reads from the API.</summary>
    public Task<string> GetAsync(string path) => _client.GetStringAsync(new Uri(Address, path));

    /// <summary>Changes something through the API.</summary>
    public async Task PostAsync(string path, string json)
    {
        using var answer = await _client.PostAsync(new Uri(Address, path), new StringContent(json, new MediaTypeHeaderValue("application/json")));
        answer.EnsureSuccessStatusCode();
    }

    /// <summary>Opens the console and signs in.</summary>
    public async Task EnterAsync(IPage page)
    {
        await page.GotoAsync(new Uri(Address, "/console").ToString());
        await page.GetByLabel("Token").FillAsync(Token);
        await page.GetByRole(AriaRole.Button, new() { Name = "Sign in" }).ClickAsync();
        await Assertions.Expect(page.GetByRole(AriaRole.Heading, new() { Name = "Overview" })).ToBeVisibleAsync();
    }

    /// <summary>Shows another screen.</summary>
    public static Task ShowAsync(IPage page, string screen) => page.GetByRole(AriaRole.Navigation).GetByRole(AriaRole.Link, new() { Name = screen }).ClickAsync();

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        for (var i = _servers.Count - 1; i >= 0; i--)
        {
            await _servers[i].StopAsync();
            await _servers[i].DisposeAsync();
        }

        _folder.Dispose();
    }
}
