using System.Net;
using System.Net.Sockets;
using Throttle.Server;
using Throttle.Server.Hosting;
using Throttle.Silo;

namespace Throttle.Tests.Cluster.Silo;

/// <summary>What the command line says, and what it says when nothing can be started.</summary>
[Trait("Category", "Exhaustive")]
public sealed class SiloCommandTests
{
    [Fact]
    public async Task Help_OfTheCommand_HasEverySettingWithItsKey()
    {
        var (code, output, _) = await RunAsync("--help");
        Assert.Equal(0, code);
        Assert.All(new ServerBuilder(new SiloEngine()).Table.All, setting =>
        {
            Assert.Contains(setting.Name, output, StringComparison.Ordinal);
            Assert.Contains($"({setting.Key})", output, StringComparison.Ordinal);
        });
    }

    [Theory]
    [InlineData("--silo-prt", "1")]
    [InlineData("serve")]
    [InlineData("--silo-port")]
    [InlineData("--silo-port", "1", "2")]
    public async Task Arguments_NotKnown_AreAnErrorInOneLine(params string[] args) =>
        await FailsAsync("See --help.", args);

    [Theory]
    [InlineData("Cluster:SiloPort (--silo-port) is '0'", "--silo-port", "0")]
    [InlineData("Cluster:Dashboard (--dashboard) is 'maybe'", "--dashboard", "maybe")]
    [InlineData("Urls (--urls) has 'nowhere'", "--urls", "nowhere")]
    [InlineData("AdminToken (--admin-token) cannot be used", "--admin-token", "two words")]
    [InlineData("a virtual clock is for one silo alone", "--virtual-clock", "--primary", "127.0.0.1:11111")]
    [InlineData("stored data has the times of the real clock", "--virtual-clock", "--data", "/no/such/folder")]
    [InlineData("The rule file '/no/such/rules.yaml'", "--rules", "/no/such/rules.yaml")]
    public async Task Settings_Faulty_AreAnErrorInOneLine(string text, params string[] args) => await FailsAsync(text, args);

    [Theory]
    [InlineData("--silo-port", "other silos")]
    [InlineData("--gateway-port", "clients of the cluster")]
    [InlineData("--urls", "HTTP")]
    [InlineData("--redis-port", "the Redis protocol")]
    public async Task Port_InUse_IsAnErrorInOneLineThatNamesTheOption(string option, string reader)
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);

        // Orleans listens with this option, so two silos could share a port.
        taken.Server.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
        taken.Start();
        var port = ((IPEndPoint)taken.LocalEndpoint).Port;
        var value = option == "--urls" ? $"http://127.0.0.1:{port}" : FormattableString.Invariant($"{port}");
        var urls = option == "--urls" ? Array.Empty<string>() : ["--urls", "http://127.0.0.1:0"];
        var redis = option == "--redis-port" ? Array.Empty<string>() : ["--redis-port", "0"];
        var siloPort = option == "--silo-port" ? port : FreePorts.Take();
        string[] others =
        [
            "--primary", $"127.0.0.1:{siloPort}",
            .. option == "--silo-port" ? Array.Empty<string>() : ["--silo-port", $"{siloPort}"],
            .. option == "--gateway-port" ? Array.Empty<string>() : ["--gateway-port", $"{FreePorts.Take()}"],
        ];

        await FailsAsync($"127.0.0.1:{port} for {reader}: the port is in use. Choose another with {option}", [option, value, .. urls, .. redis, .. others]);
    }

    [Fact]
    public async Task VirtualClock_LeavesTheSiloPortToOtherServers()
    {
        var port = FreePorts.Take();

        // With the helper's own parameter for the clock, other silos could join.
        await using var server = await SiloServer.StartAsync(
            [("Cluster:SiloPort", $"{port}")], configure: builder => builder.Options.VirtualClock = DateTimeOffset.UnixEpoch);

        Assert.Equal(SocketError.Success, Ports.Probe(new IPEndPoint(IPAddress.Loopback, port)));
        using var banner = new StringWriter();
        server.Show(banner);
        Assert.Contains("no other can join", banner.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void DefaultGatewayPort_OfAnotherServer_TurnsTheGatewayOff()
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Server.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
        taken.Start();
        var port = ((IPEndPoint)taken.LocalEndpoint).Port;
        var member = new MemberOptions { GatewayPort = port };

        var notice = new SiloPorts(member, IPAddress.Loopback).CheckGateway(isOptional: true);

        Assert.Equal(0, member.GatewayPort);
        Assert.Contains($"port {port} is in use", notice, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Primary_NotThere_IsWaitedFor()
    {
        var primary = $"127.0.0.1:{FreePorts.Take()}";
        var said = new StringWriter();
        var error = TextWriter.Synchronized(said);
        using var enough = new CancellationTokenSource();
        string[] args = ["--primary", primary, "--urls", "http://127.0.0.1:0", "--redis-port", "0", "--silo-port", $"{FreePorts.Take()}"];

        var running = ServeCommand.RunAsync(args, TextWriter.Null, error, enough.Token, new SiloEngine());

        await Eventually.IsTrueAsync(() => HasSaid($"Waiting for the primary silo at {primary}."), "the silo says that it waits");
        Assert.False(running.IsCompleted);
        await enough.CancelAsync();
        await running;

        bool HasSaid(string text)
        {
            lock (error)
            {
                return said.ToString().Contains(text, StringComparison.Ordinal);
            }
        }
    }

    [Fact]
    public async Task Primary_NotThereInTime_IsAnError()
    {
        var primary = $"127.0.0.1:{FreePorts.Take()}";
        var (code, output, error) = await RunAsync(
            "--primary", primary, "--join-timeout", "1s", "--urls", "http://127.0.0.1:0", "--redis-port", "0",
            "--silo-port", $"{FreePorts.Take()}", "--gateway-port", $"{FreePorts.Take()}");
        Assert.Equal(1, code);
        Assert.Equal("", output);
        Assert.Contains($"throttle: No silo answers at {primary} within 1s;", error, StringComparison.Ordinal);
        Assert.DoesNotContain("   at ", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--redis", "127.0.0.1:PORT,password=secret,connectTimeout=200,connectRetry=0", "Redis")]
    [InlineData("--postgres", "postgres://ann:secret@127.0.0.1:PORT/app", "PostgreSQL")]
    public async Task Store_NotThereInTime_IsAnErrorWithoutItsPassword(string option, string connection, string store)
    {
        var (code, _, error) = await RunAsync(
            option, connection.Replace("PORT", $"{FreePorts.Take()}", StringComparison.Ordinal), "--join-timeout", "1s", "--advertised-address", "127.0.0.1",
            "--urls", "http://127.0.0.1:0", "--redis-port", "0", "--silo-port", $"{FreePorts.Take()}", "--gateway-port", $"{FreePorts.Take()}");
        Assert.Equal(1, code);
        Assert.Contains("has waited for 1s", error, StringComparison.Ordinal);
        Assert.Contains($"throttle: {store} at 127.0.0.1:", error, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", error, StringComparison.Ordinal);
        Assert.DoesNotContain("   at ", error, StringComparison.Ordinal);
    }

    private static async Task FailsAsync(string text, params string[] args)
    {
        var (code, output, error) = await RunAsync(args);
        Assert.Equal(1, code);
        Assert.Equal("", output);
        var line = Assert.Single(error.Split('\n', StringSplitOptions.RemoveEmptyEntries));
        Assert.StartsWith("throttle: ", line, StringComparison.Ordinal);
        Assert.Contains(text, line, StringComparison.Ordinal);
    }

    private static async Task<(int Code, string Output, string Error)> RunAsync(params string[] args)
    {
        var (output, error) = (new StringWriter(), new StringWriter());

        // A silo that starts against all expectation does not end by itself.
        using var patience = new CancellationTokenSource(Patience.OfTest, TimeProvider.System);
        var code = await ServeCommand.RunAsync(args, output, error, patience.Token, new SiloEngine());
        return (code, output.ToString(), error.ToString());
    }
}
