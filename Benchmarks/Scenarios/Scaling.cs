using System.Buffers.Text;
using System.Diagnostics;
using Throttle.Benchmarks.Measuring;
using Throttle.Benchmarks.Programs;
using Throttle.Tests.Harness.Programs;

namespace Throttle.Benchmarks.Scenarios;

/// <summary>More keys than memory holds, and silos that join and stop under many live keys. Each run checks the counts.</summary>
internal static class Scaling
{
    public static async Task FillAsync(Session session)
    {
        var table = session.AddTable("API keys", "Memory of the machine", "New keys/s", "By `on-error`", "Wrong of 20,000 counts", "Most resident memory");
        var keys = session.Effort.RoundTime < Effort.Full.RoundTime ? 200_000 : 2_000_000;
        using var servers = new TrafficServers();

        // In a container, .NET limits its heap to three quarters of the memory.
        var server = await servers.StartAsync(redis: null, "DOTNET_GCTotalPhysicalMemory=0x40000000", "DOTNET_GCHeapHardLimit=0x30000000");
        var (start, wrong) = (Stopwatch.GetTimestamp(), 0);
        await ClosedLoop.Redis(server.RedisPort, TrafficRules.Acquire("api")).RunAsync(ClosedLoop.Each(keys));
        var rate = keys / Stopwatch.GetElapsedTime(start).TotalSeconds;
        var check = ClosedLoop.Redis(server.RedisPort, "THROTTLE.ACQUIRE", "daily", ClosedLoop.Key);
        check.OnAnswer = (_, answer) => Interlocked.Add(ref wrong, RemainingOf(answer) == 9_998 ? 0 : 1);
        await check.RunAsync(ClosedLoop.Each(keys, step: keys / 20_000));
        using var process = Process.GetProcessById(server.Processes[0]);
        table.Rows.Add([$"{keys:N0}", "1 GiB", $"{rate:N0}", $"{await TrafficServers.UndecidedAsync(server):N0}", $"{wrong:N0}", $"{process.PeakWorkingSet64 >> 20:N0} MiB"]);
    }

    public static async Task RollAsync(Session session)
    {
        var table = session.AddTable("Step", "Seconds", "Requests meanwhile", "Failed", "Live keys of each silo");
        var taken = new int[session.Effort.RoundTime < Effort.Full.RoundTime ? 50_000 : 500_000];
        using var servers = new TrafficServers();
        var redis = await servers.StartRedisAsync();
        List<RunningServer> silos = [await servers.StartAsync(redis)];
        var (failed, wrong, next, doubtful) = (0, 0, 0L, new int[taken.Length]);
        await Load(silos[0], 8).RunAsync(ClosedLoop.Each(taken.Length));
        await StepAsync("two silos join", silos[0], async () =>
        {
            silos.AddRange(await servers.StartAsync(redis), await servers.StartAsync(redis));
            await BalanceAsync();
        });
        await StepAsync("silo 3 stops", silos[0], () => StopAsync(2));
        await StepAsync("silo 2 stops", silos[0], () => StopAsync(1));
        silos.Add(await servers.StartAsync(redis));
        await StepAsync("silo 1 stops just after another has joined, and hands it all keys", silos[1], () => StopAsync(0));
        await Load(silos[0], 8).RunAsync(ClosedLoop.Each(taken.Length));
        table.Notes.Add($"Afterwards, all {taken.Length:N0} keys were asked again. In the whole run, {failed:N0} requests failed, and {wrong:N0} answers had a wrong count.");

        Task<double[]> CountAsync() => Task.WhenAll(silos.Select(silo => TrafficServers.MetricAsync(silo, "throttle_buckets{")));

        async Task StopAsync(int place)
        {
            await servers.StopAsync(silos[place]);
            silos.RemoveAt(place);
        }

        async Task BalanceAsync()
        {
            for (var waited = 0; waited < 300 && Array.Exists(await CountAsync(), count => Math.Abs((silos.Count * count / taken.Length) - 1) > 0.1); waited++)
            {
                await Task.Delay(TimeSpan.FromSeconds(1), TimeProvider.System);
            }
        }

        ClosedLoop Load(RunningServer silo, int connections)
        {
            var load = ClosedLoop.Redis(silo.RedisPort, TrafficRules.Acquire("slow"));
            load.Connections = connections;
            load.OnAnswer = (key, answer) =>
            {
                if (answer.IndexOf("\r\nThe "u8) >= 0)
                {
                    Interlocked.Increment(ref failed);
                    doubtful[key]++;
                    return;
                }

                // A request that failed may have been counted.
                var excess = 1000 - ++taken[key] - RemainingOf(answer);
                Interlocked.Add(ref wrong, excess >= 0 && excess <= doubtful[key] ? 0 : 1);
            };
            return load;
        }

        async Task StepAsync(string name, RunningServer asked, Func<Task> act)
        {
            var (start, before, requests) = (Stopwatch.GetTimestamp(), failed, 0L);
            var acting = act();
            for (; !acting.IsCompleted; await Task.Delay(TimeSpan.FromMilliseconds(30), TimeProvider.System))
            {
                var end = next + 16;
                requests += await Load(asked, 1).RunAsync(() => next < end ? next++ * 7919 % taken.Length : null);
            }

            await acting;
            table.Rows.Add([name, $"{Stopwatch.GetElapsedTime(start).TotalSeconds:N0}", $"{requests:N0}", $"{failed - before:N0}", string.Join("; ", (await CountAsync()).Select(count => $"{count:N0}"))]);
            session.Progress(string.Join(" | ", table.Rows[^1]));
        }
    }

    public static long RemainingOf(ReadOnlySpan<byte> answer)
    {
        var name = "remaining\r\n:"u8;
        return answer.IndexOf(name) is >= 0 and var at && Utf8Parser.TryParse(answer[(at + name.Length)..], out long remaining, out _) ? remaining : -1;
    }
}
