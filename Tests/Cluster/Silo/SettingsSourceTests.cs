using Throttle.Server;
using Throttle.Server.Hosting;
using Throttle.Silo;

namespace Throttle.Tests.Cluster.Silo;

/// <summary>File, environment and command line, and which of them counts. One class, because the environment is one.</summary>
[Collection(EnvironmentCollection.Name)]
public sealed class SettingsSourceTests : IDisposable
{
    private const string Port = "THROTTLE_Cluster__SiloPort";
    private const string Typo = "THROTTLE_Cluster__SiloPrt";
    private const string OfAnOrchestrator = "THROTTLE_PORT_8080_TCP";

    private readonly string _folder = Directory.CreateTempSubdirectory("throttle-settings-").FullName;

    [Fact]
    public void Port_InEachPlace_CountsWhereItIsNamedLast()
    {
        Assert.Equal(11111, Read([]));
        Write("""{ "Cluster": { "SiloPort": 1 } }""");
        Assert.Equal(1, Read([]));
        WithVariable(Port, "2", () =>
        {
            Assert.Equal(2, Read([]));
            Assert.Equal(3, Read(new() { ["Cluster:SiloPort"] = "3" }));
        });
    }

    [Fact]
    public void Name_NotKnown_IsAFaultExceptForWhatOrchestratorsMake()
    {
        Write("""{ "Cluster": { "SiloPrt": 1 }, "Colour": "red", "Logging": { "LogLevel": { "Orleans": "Debug" } } }""");
        var faults = Assert.Throws<ServerStartException>(() => Read([])).Faults.Order(StringComparer.Ordinal);
        ApprovedMessages.Expect("unknown names in a file", string.Join('\n', faults).Replace(FilePath, "FILE", StringComparison.Ordinal));

        Write("{}");
        WithVariable(Typo, "1", () => ApprovedMessages.Expect(
            "unknown variable", Assert.Single(Assert.Throws<ServerStartException>(() => Read([])).Faults)));
        WithVariable(OfAnOrchestrator, "tcp://10.0.0.1:8080", () => Assert.Equal(11111, Read([])));
    }

    [Fact]
    public void Name_NotKnown_IsListedBesideWrongValues()
    {
        Write("""{ "Colour": "red", "Cluster": { "SiloPort": 0 }, "Logging": { "LogLevel": { "Default": "Loud" } } }""");
        Assert.Equal(3, Assert.Throws<ServerStartException>(() => Read([])).Faults.Count);
    }

    [Fact]
    public void File_NoJson_IsAFault()
    {
        Write("{ ,");
        var e = Assert.Throws<ServerStartException>(() => Read([]));
        Assert.Contains("appsettings.json' cannot be read", Assert.Single(e.Faults), StringComparison.Ordinal);
    }

    [Fact]
    public void File_WithAnArray_GivesAList()
    {
        Write("""{ "Urls": ["http://a:1", "http://b:2"] }""");
        Assert.Equal(["http://a:1", "http://b:2"], Bind([]).Options.Urls);
    }

    [Fact]
    public void Token_OfTheVariable_CountsWhereNoOtherIsGiven() => WithVariable("THROTTLE_ADMIN_TOKEN", "from-variable", () =>
    {
        Assert.Equal("from-variable", Bind([]).Options.AdminToken);
        Assert.Equal("given", Bind(new() { ["AdminToken"] = "given" }).Options.AdminToken);
        Assert.Null(Bind(new() { ["AdminTokenFile"] = "file" }).Options.AdminToken);
    });

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private string FilePath => Path.Combine(_folder, ServerConfiguration.FileName);

    private static void WithVariable(string name, string value, Action act)
    {
        Environment.SetEnvironmentVariable(name, value);
        try
        {
            act();
        }
        finally
        {
            Environment.SetEnvironmentVariable(name, null);
        }
    }

    private void Write(string json) => File.WriteAllText(FilePath, json);

    private int Read(Dictionary<string, string?> commandLine) => Bind(commandLine).Get<MemberOptions>().SiloPort;

    private ServerBuilder Bind(Dictionary<string, string?> commandLine)
    {
        var server = new ServerBuilder(new SiloEngine());
        server.Bind(_folder, commandLine);
        return server;
    }
}
