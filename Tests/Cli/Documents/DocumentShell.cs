using System.Text.RegularExpressions;

namespace Throttle.Tests.Cli.Documents;

/// <summary>
/// Runs the commands of one document as a reader types them. Only two things differ: ports are replaced by free ones, and the working
/// directory is a scratch folder with the project's scripts, samples and built programs.
/// </summary>
internal sealed partial class DocumentShell : IAsyncDisposable
{
    private readonly TempFolder _folder = new();
    private readonly List<TestProcess> _servers = [];
    private readonly Dictionary<string, string> _ports = new(StringComparer.Ordinal);
    private string _exports = "export THROTTLE_SERVER=http://127.0.0.1:8080\n";

    public DocumentShell()
    {
        foreach (var name in new[] { "run", "throttle", "samples" })
        {
            File.CreateSymbolicLink(_folder.PathOf(name), Path.Combine(Repository.Root, name));
        }

        // The programs were built with these tests, and the scratch folder has no sources to build them from.
        Directory.CreateDirectory(_folder.PathOf("scripts"));
        _folder.Write("scripts/sdk.sh", Document.Read("scripts/sdk.sh"));
        _folder.Write("scripts/build.sh", $"{Document.Read("scripts/build.sh")}\nis_built() {{ true; }}\nbuild() {{ true; }}\n");
        foreach (var project in new[] { "Cli", "Silo" })
        {
            var release = Directory.CreateDirectory(_folder.PathOf($"{project}/bin/Release"));
            Directory.CreateSymbolicLink(Path.Combine(release.FullName, "net11.0"), AppContext.BaseDirectory);
        }
    }

    /// <summary>Whether a command starts a server, which a reader leaves running in a terminal of its own.</summary>
    public static bool StartsServer(string line) => Serve().IsMatch(line);

    public void WriteFile(string name, string text) => _folder.Write(name, ToFreePorts(text));

    /// <summary>Starts a server, and waits for its banner. It runs until the document stops it, or ends.</summary>
    public async Task StartAsync(string line)
    {
        var server = TestProcess.StartIn(_folder.Root, "bash", "-c", ScriptOf(line));
        _servers.Add(server);
        await server.WaitForOutputAsync("Try it");
    }

    /// <summary>Runs a command to its end.</summary>
    /// <returns>All that it printed, with an end of line unless it printed nothing.</returns>
    public async Task<string> RunAsync(string line)
    {
        var run = await TestProcess.RunInAsync(_folder.Root, "bash", "-c", ScriptOf(line));
        if (line.StartsWith("export ", StringComparison.Ordinal))
        {
            _exports += $"{line}\n";
        }

        var text = FromFreePorts(run.Output).ReplaceLineEndings("\n");
        text = string.Join('\n', text.Split('\n').Select(printed => printed.TrimEnd())).Trim('\n');
        return text.Length == 0 ? "" : $"{text}\n";
    }

    /// <summary>Ends every server, so that the next one can have the same ports. Files and exported variables stay.</summary>
    public async Task StopServersAsync()
    {
        foreach (var server in _servers)
        {
            await server.DisposeAsync();
        }

        _servers.Clear();
    }

    public async ValueTask DisposeAsync()
    {
        await StopServersAsync();
        _folder.Dispose();
    }

    private string ScriptOf(string line)
    {
        // npm installs buf outside the PATH.
        var path = GrpcClient.Program is { } buf ? $"PATH=\"$PATH:{Path.GetDirectoryName(buf)}\"\n" : "";
        return $"exec 2>&1\n{path}{ToFreePorts($"{_exports}{(StartsServer(line) ? DefaultPortsOf(line) : "")}{line}")}";
    }

    /// <summary>Names a server's default ports as variables, so that they are replaced, too. Options of the command take precedence.</summary>
    private string DefaultPortsOf(string line)
    {
        // A server starts without gRPC if another one has the default port.
        var ports = $"THROTTLE_Urls=http://127.0.0.1:8080 THROTTLE_Redis__Port=6380 THROTTLE_Grpc__Port={(_servers.Count == 0 ? "8081" : "0")} ";
        var silo = $"{ports}THROTTLE_Cluster__GatewayPort=30000 THROTTLE_Cluster__DetectionTime={Patience.OfDetection} ";

        // Any of these settings would turn another kind of server into a silo, or into a member of a cluster.
        if (Member().IsMatch(line))
        {
            return $"{silo}THROTTLE_Cluster__SiloPort=11111 THROTTLE_Cluster__Primary=127.0.0.1:11111 ";
        }

        return SingleSilo().IsMatch(line) ? silo : ports;
    }

    private string ToFreePorts(string text) =>
        DocumentedPort().Replace(text, port => _ports.TryGetValue(port.Value, out var free) ? free : _ports[port.Value] = $"{FreePorts.Take()}");

    private string FromFreePorts(string text) =>
        PrintedPort().Replace(text, port => _ports.FirstOrDefault(pair => string.Equals(pair.Value, port.Value, StringComparison.Ordinal)).Key ?? port.Value);

    [GeneratedRegex(@"^(\./run|\./throttle serve|python3 receiver\.py)( |$)")]
    private static partial Regex Serve();

    [GeneratedRegex(@"--cluster|--silo-port|^\./run .*--virtual-clock")]
    private static partial Regex Member();

    [GeneratedRegex(@"^\./run|--data")]
    private static partial Regex SingleSilo();

    [GeneratedRegex(@"\b(638\d|80[89]\d|844\d|9000|1111\d|3000\d)\b")]
    private static partial Regex DocumentedPort();

    [GeneratedRegex(@"(?<=(127\.0\.0\.1|localhost):)\d+")]
    private static partial Regex PrintedPort();
}
