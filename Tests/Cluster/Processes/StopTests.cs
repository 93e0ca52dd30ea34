using System.Net;

namespace Throttle.Tests.Cluster.Processes;

/// <summary>A silo as <c>./run</c> starts it, stopped as a user stops it.</summary>
[Trait("Category", "Exhaustive")]
public sealed class StopTests
{
    [UnixFact]
    public async Task Silo_KeepingEverythingInMemory_StopsWithoutAWordOfFailure()
    {
        var rules = Path.Combine(Repository.Root, "samples", "rules.yaml");
        await using var silo = new SiloProcess(redis: null, rules);
        await silo.StartAsync();
        Assert.Equal(HttpStatusCode.OK, await silo.AcquireAsync("""{"path":"/api/x","user":"42"}"""));

        Assert.Equal(0, await silo.TerminateAsync());

        var failures = silo.Output.Split('\n').SkipWhile(line => !line.StartsWith("fail:", StringComparison.Ordinal)).Take(8).ToArray();
        Assert.True(failures.Length == 0, string.Join('\n', failures));
        Assert.EndsWith("Stopped.", silo.StandardOutput.TrimEnd(), StringComparison.Ordinal);
    }
}
