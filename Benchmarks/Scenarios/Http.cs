using Throttle.Benchmarks.Measuring;
using Throttle.Benchmarks.Programs;
using Throttle.Tests.Harness.Programs;

namespace Throttle.Benchmarks.Scenarios;

/// <summary>Measures <c>POST /v1/acquire</c> for 10,000 users. For comparison: the same web server with a constant answer, and nginx.</summary>
internal static class Http
{
    private const string Constant = "a constant answer";
    private const string Nginx = "`limit_req` of nginx";

    public static async Task RunAsync(Session session)
    {
        var table = new Comparison(session, "Connections", Constant, Nginx);
        if (Servers.IsMissing("wrk", out var reason))
        {
            table.Skip("everything", reason);
            return;
        }

        using var servers = new Servers();
        using var wrk = new Wrk();
        var node = await servers.StartNodeAsync();
        var silo = await servers.StartClusterAsync(1);
        var three = await servers.StartClusterAsync(3);
        var constant = await servers.StartConstantAnswerAsync();
        var nginx = Servers.IsMissing("nginx", out reason) ? null : await servers.StartNginxAsync();
        if (reason is not null)
        {
            table.Skip(Nginx, reason);
        }

        // One connection alone would take minutes to activate all keys, and to make three processes compile their code.
        foreach (var server in (RunningServer[])[node, silo, three])
        {
            await wrk.Ask("", server, connections: 32).MeasureAsync(session.Effort.RoundTime * 50);
        }

        foreach (var connections in (int[])[1, 32])
        {
            await table.AddAsync(
                ServerProcess.Text(connections),
                [
                    wrk.Ask("one node", node, connections),
                    wrk.Ask("one silo", silo, connections),
                    wrk.Ask("three silos", three, connections),
                    wrk.Ask(Constant, constant, connections),
                    .. nginx is null ? Array.Empty<Contender>() : [wrk.Ask(Nginx, nginx, connections, "GET")],
                ]);
        }
    }
}
