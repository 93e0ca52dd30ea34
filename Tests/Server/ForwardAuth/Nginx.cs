using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Throttle.Tests.Server.ForwardAuth;

/// <summary>An nginx of its own, in a folder of its own, on a free port, with a server of the samples.</summary>
internal sealed class Nginx : IAsyncDisposable
{
    private readonly TestProcess _process;
    private readonly string _folder;

    private Nginx(TestProcess process, string folder, int port)
    {
        (_process, _folder) = (process, folder);
        Client = new HttpClient { BaseAddress = new Uri(string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{port}")), Timeout = Patience.OfTest };
    }

    /// <summary>Where the program is; null where it is not installed.</summary>
    public static string? Program { get; } = Programs.Find("nginx");

    public HttpClient Client { get; }

    /// <summary>Starts it with the sample's server, in which ports are replaced, and waits until it answers.</summary>
    public static async Task<Nginx> StartAsync(int node, int application)
    {
        var sample = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "samples", "forward-auth", "nginx.conf"));
        return await StartAsync(sample
            .Replace("timeout 3s", "timeout 120s", StringComparison.Ordinal)
            .Replace("127.0.0.1:8080", $"127.0.0.1:{node}", StringComparison.Ordinal)
            .Replace("127.0.0.1:5000", $"127.0.0.1:{application}", StringComparison.Ordinal));
    }

    /// <summary>Starts it with a server that listens on port 80, which is replaced, and waits until it answers.</summary>
    public static async Task<Nginx> StartAsync(string configuration)
    {
        var folder = Directory.CreateTempSubdirectory("throttle-nginx-").FullName;
        var port = FreePorts.Take();
        var server = configuration.Replace("listen 80", $"listen 127.0.0.1:{port}", StringComparison.Ordinal);
        var paths = string.Concat(new[] { "client_body", "proxy", "fastcgi", "uwsgi", "scgi" }.Select(name => $"{name}_temp_path {folder}/{name};\n"));
        await File.WriteAllTextAsync(
            Path.Combine(folder, "nginx.conf"),
            $"daemon off;\nmaster_process off;\npid {folder}/pid;\nerror_log stderr;\nevents {{ }}\nhttp {{\naccess_log off;\n{paths}{server}}}\n");
        var process = TestProcess.Start(Program!, "-p", folder, "-c", Path.Combine(folder, "nginx.conf"));
        var nginx = new Nginx(process, folder, port);
        try
        {
            await Eventually.IsTrueAsync(() => process.HasExited || IsOpen(port), $"nginx listens on port {port}");
            Assert.False(process.HasExited, $"nginx has ended. It printed:\n{process.Printed}");
            return nginx;
        }
        catch
        {
            await nginx.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await _process.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private static bool IsOpen(int port)
    {
        using var client = new TcpClient();
        try
        {
            client.Connect(IPAddress.Loopback, port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
