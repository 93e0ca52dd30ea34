using System.Diagnostics;
using System.Text;
using Throttle.Benchmarks.Measuring;
using Throttle.Tests.Harness.Programs;

namespace Throttle.Benchmarks.Programs;

/// <summary>Puts load on one server. Its place in the sequence of keys goes on, so no round repeats the rare keys of another.</summary>
/// <param name="server">The server.</param>
/// <param name="commandOf">Returns the command for a <see cref="Workload.Kind"/>.</param>
internal sealed class TrafficTarget(RunningServer server, Func<string, string[]> commandOf)
{
    private long _number;

    public TrafficTarget(RunningServer server)
        : this(server, TrafficRules.Acquire)
    {
    }

    public RunningServer Server => server;

    /// <summary>The number of requests so far.</summary>
    public long Asked => Interlocked.Read(ref _number);

    public long NextKey(Workload workload) => Workload.KeyOf(workload.RankOf(Interlocked.Increment(ref _number)));

    public ClosedLoop LoadOf(Workload workload)
    {
        var load = ClosedLoop.Redis(server.RedisPort, commandOf(workload.Kind));
        load.Pipeline = workload.Pipeline;
        return load;
    }

    /// <summary>Sends as many requests as the server answers. An answer by <c>on-error</c> is no decision.</summary>
    /// <returns>The decisions in a second, and the microseconds of processor time for each.</returns>
    public async Task<(double Rate, double Cost)> RunAsync(Workload workload, TimeSpan time, ClosedLoop? load = null)
    {
        load ??= LoadOf(workload);
        var undecidedBefore = await TrafficServers.UndecidedAsync(server);
        var usedBefore = ProcessorTime.Of(server.Processes);
        var watch = Stopwatch.StartNew();
        var answers = await load.RunAsync(() => watch.Elapsed < time ? NextKey(workload) : null);
        watch.Stop();
        var used = ProcessorTime.Of(server.Processes) - usedBefore;
        var undecided = await TrafficServers.UndecidedAsync(server) - undecidedBefore;
        var decisions = Math.Max(1, answers - undecided);
        return (decisions / watch.Elapsed.TotalSeconds, 1e6 * used / decisions);
    }

    /// <summary>Sends requests at a fixed rate, and returns their response times in microseconds, sorted.</summary>
    public async Task<long[]> TimeAsync(Workload workload, int perSecond, TimeSpan time)
    {
        var command = $"{string.Join(' ', commandOf(workload.Kind))}\r\n";
        var requests = new byte[(int)(perSecond * time.TotalSeconds)][];
        for (var i = 0; i < requests.Length; i++)
        {
            requests[i] = Encoding.ASCII.GetBytes(command.Replace(ClosedLoop.Key, $"{NextKey(workload):D12}", StringComparison.Ordinal));
        }

        var load = new OpenLoop(server.RedisPort, requests, received => ClosedLoop.RespLength(received) > 0);
        var times = await load.RunAsync(perSecond, time);
        Array.Sort(times);
        return times;
    }
}
