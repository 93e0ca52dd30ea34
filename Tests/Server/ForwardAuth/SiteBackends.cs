using System.Globalization;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Tests.AspNetCore.Spellings;

namespace Throttle.Tests.Server.ForwardAuth;

/// <summary>One site on three real servers, each on a free loopback port. A server starts when the first test needs it.</summary>
public sealed class SiteBackends : IAsyncLifetime, IDisposable
{
    public const string AspNetCore = "ASP.NET Core";
    public const string Express = "Express";
    public const string Tomcat = "Tomcat";

    private const string ExpressScript = "express-site.mjs";
    private const string TomcatHome = "/usr/share/tomcat10";

    private readonly Dictionary<string, Task<int>> _ports = new(StringComparer.Ordinal);
    private readonly List<IAsyncDisposable> _servers = [];
    private readonly TempFolder _tomcatBase = new();

    /// <summary>Returns the reason why a backend cannot run on this machine; null if it can.</summary>
    public static string? FindMissing(string backend) => backend switch
    {
        Express => new ClientFactAttribute(ExpressScript, "express").Skip,
        Tomcat when !Directory.Exists(TomcatHome) => "Tomcat (Debian's tomcat10-common) is not installed.",
        Tomcat => new ProgramFactAttribute("java").Skip,
        _ => null,
    };

    /// <summary>Returns the port of a backend that is ready.</summary>
    public Task<int> GetPortAsync(string backend)
    {
        if (!_ports.TryGetValue(backend, out var port))
        {
            port = backend switch { Express => StartExpressAsync(), Tomcat => StartTomcatAsync(), _ => StartAspNetCoreAsync() };
            _ports[backend] = port;
        }

        return port;
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var server in _servers)
        {
            await server.DisposeAsync();
        }
    }

    public void Dispose() => _tomcatBase.Dispose();

    private async Task<int> StartAspNetCoreAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        builder.Services.AddRouting().AddSingleton<HandlerRuns>();
        var app = builder.Build();
        _servers.Add(app);
        HandlerRuns.MapMinimalApis(app);
        HandlerRuns.MapCounts(app);
        app.MapGet("/ready", () => "");
        await app.StartAsync();
        return new Uri(app.Urls.Single()).Port;
    }

    private async Task<int> StartExpressAsync()
    {
        var node = TestProcess.Start(Programs.Find("node")!, Path.Combine(ClientScript.Folder, ExpressScript));
        _servers.Add(node);
        var line = await node.WaitForLineAsync("port ");
        return int.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture);
    }

    private async Task<int> StartTomcatAsync()
    {
        CopyForTomcat("server.xml", "conf");
        CopyForTomcat("web.xml", "webapps/ROOT/WEB-INF");
        CopyForTomcat("site.jsp", "webapps/ROOT/WEB-INF");
        var port = FreePorts.Take();
        string[] arguments =
        [
            "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Duser.language=en",
            $"-Dcatalina.home={TomcatHome}", $"-Dcatalina.base={_tomcatBase.Root}", $"-Djava.io.tmpdir={_tomcatBase.Root}",
            $"-Dsite.port={port}", "-cp", $"{TomcatHome}/bin/*:{TomcatHome}/lib/*", "org.apache.catalina.startup.Bootstrap", "start",
        ];
        var java = TestProcess.StartIn(_tomcatBase.Root, Programs.Find("java")!, arguments);
        _servers.Add(java);
        await java.WaitForErrorAsync("Server startup in");
        var (status, text) = await RawHttp.SendAsync(port, "GET /ready", "Host: localhost").WaitAsync(Patience.OfTest);
        Assert.True(status == 200, $"{text}\n{java.Printed}");
        return port;
    }

    private void CopyForTomcat(string name, string folder)
    {
        var source = Path.Combine(Repository.Root, "Tests", "Server", "ForwardAuth", "Tomcat", name);
        var target = Directory.CreateDirectory(_tomcatBase.PathOf(folder));
        File.Copy(source, Path.Combine(target.FullName, name));
    }
}
