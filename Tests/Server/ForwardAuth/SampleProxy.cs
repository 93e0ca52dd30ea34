namespace Throttle.Tests.Server.ForwardAuth;

/// <summary>A real proxy with its shipped sample, on a free loopback port. It has no admin port and calls no other machine.</summary>
internal sealed class SampleProxy(TestProcess process, int port) : IAsyncDisposable
{
    /// <summary>The name of the access log, which has the proxy's default format.</summary>
    public const string AccessLog = "access.log";

    private const string TraefikFile = "traefik-dynamic.yaml";

    public int Port => port;

    public HttpClient Client { get; } = new() { BaseAddress = new($"http://127.0.0.1:{port}"), Timeout = Patience.OfTest };

    /// <summary>Returns the shipped sample with the ports of a test.</summary>
    public static string ReadSample(string program, int throttle, int application, bool failsOpen)
    {
        var name = program switch { "nginx" => "nginx.conf", "caddy" => "Caddyfile", _ => TraefikFile };
        return File.ReadAllText(Path.Combine(Repository.Root, "samples", "forward-auth", name))
            .Replace("127.0.0.1:5000", $"127.0.0.1:{application}", StringComparison.Ordinal)
            .Replace("127.0.0.1:8080", $"127.0.0.1:{throttle}", StringComparison.Ordinal)
            .Replace("timeout 3s", "timeout 120s", StringComparison.Ordinal)
            .Replace("#open ", failsOpen ? "" : "# ", StringComparison.Ordinal);
    }

    /// <summary>Starts the proxy with a configuration in the form of its sample, and waits until a request gets through it.</summary>
    public static async Task<SampleProxy> StartAsync(string program, TempFolder folder, string sample)
    {
        var port = FreePorts.Take();
        var arguments = program switch
        {
            "nginx" => ForNginx(folder, sample, port),
            "caddy" => ForCaddy(folder, sample, port),
            _ => ForTraefik(folder, sample, port),
        };

        // The proxy gets an empty environment, so that it reads and writes no settings outside its folder.
        var started = TestProcess.StartIn(folder.Root, "env", ["-i", $"HOME={folder.Root}", Programs.Find(program)!, .. arguments]);
        var proxy = new SampleProxy(started, port);
        try
        {
            await Eventually.IsTrueAsync(proxy.IsReadyAsync, $"{program} passes a request on");
            return proxy;
        }
        catch
        {
            await proxy.DisposeAsync();
            throw;
        }
    }

    public ValueTask DisposeAsync()
    {
        Client.Dispose();
        return process.DisposeAsync();
    }

    private static string[] ForNginx(TempFolder folder, string sample, int port)
    {
        string[] modules = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
        var paths = string.Concat(modules.Select(name => $"{name}_temp_path {name};\n"));
        var server = sample.Replace("listen 80", $"listen 127.0.0.1:{port}", StringComparison.Ordinal);
        var file = folder.Write("nginx.conf", $$"""
            daemon off; master_process off; pid pid; error_log stderr; events { }
            http {
                access_log {{AccessLog}};
                {{paths}}
                {{server}}
            }
            """);
        return ["-p", folder.Root, "-c", file];
    }

    private static string[] ForCaddy(TempFolder folder, string sample, int port)
    {
        var head = $"\n:{port} {{\nbind 127.0.0.1\nlog {{\noutput file {AccessLog}\n}}";
        var site = sample.Replace("\n:80 {", head, StringComparison.Ordinal);
        return ["run", "--adapter", "caddyfile", "--config", folder.Write("Caddyfile", $"{{\nadmin off\nauto_https off\n}}\n{site}")];
    }

    private static string[] ForTraefik(TempFolder folder, string sample, int port) =>
    [
        $"--entryPoints.web.address=127.0.0.1:{port}",
        $"--providers.file.filename={folder.Write(TraefikFile, sample)}",
        "--providers.file.watch=false",
        "--global.checkNewVersion=false",
        "--global.sendAnonymousUsage=false",
        $"--accessLog.filePath={folder.PathOf(AccessLog)}",
    ];

    private async Task<bool> IsReadyAsync()
    {
        Assert.False(process.HasExited, process.Printed);
        try
        {
            using var answer = await Client.GetAsync("/ready");
            return answer.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
