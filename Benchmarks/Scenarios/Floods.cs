using StackExchange.Redis;
using Throttle.Benchmarks.Measuring;
using Throttle.Benchmarks.Programs;

namespace Throttle.Benchmarks.Scenarios;

/// <summary>Floods a server that has a small heap, while its health is checked and other customers use their balances.</summary>
internal sealed class Floods(SmallServer server, Func<long, string> commandOf)
{
    private const long Heap = 96L << 20;
    private const int Connections = 8;
    private const int Pipeline = 32;
    private const int Crowd = 900;

    private static readonly (string Name, Func<long, string> CommandOf)[] Kinds =
    [
        ("new keys, half of them with a monthly quota", n => $"THROTTLE.ACQUIRE {(n % 2 == 0 ? "month" : "slow")} {n:D64}"),
        ("ids of 500 clients", n => $"THROTTLE.ACQUIRE fast {n % 500} ID {n}"),
        ("holds on 500 balances", n => $"THROTTLE.HOLD prepaid {n % 500} ID {n}"),
        ("leases of 500 clients", n => $"THROTTLE.ACQUIRE jobs {n % 500}"),
    ];

    private readonly long[] _answers = new long[Enum.GetValues<Outcome>().Length];
    private long _sent;

    private enum Outcome
    {
        Allowed,
        NoRoom,
        Other,
    }

    public static async Task RunAsync(Session session)
    {
        var table = session.AddTable(
            "Flood", "Store", "Allowed", "No room", "Other failures", "Failed health checks", "Failed holds of others", "Out of memory");
        var time = session.Effort.Rounds < Effort.Full.Rounds ? TimeSpan.FromSeconds(30) : TimeSpan.FromMinutes(5);
        foreach (var (name, commandOf) in Kinds)
        {
            session.Progress(name);
            table.Rows.AddRange(await Task.WhenAll(RunOneAsync(hasStore: false), RunOneAsync(hasStore: true)));

            async Task<string[]> RunOneAsync(bool hasStore)
            {
                using var server = new SmallServer();
                await server.StartAsync(Heap, hasStore);
                var cells = await new Floods(server, commandOf).MeasureAsync(time);
                return [name, hasStore ? "`--data`" : "none", .. cells, $"{await server.StopAsync()}"];
            }
        }
    }

    private static async Task<Outcome> AskAsync(ConnectionMultiplexer connection, string command)
    {
        var words = command.Split(' ');
        var answer = await connection.GetDatabase().ExecuteAsync(words[0], [.. words.Skip(1)]);
        var fields = answer.ToDictionary();
        if ((int)fields["allowed"] == 1)
        {
            return Outcome.Allowed;
        }

        return $"{fields.GetValueOrDefault("error")}".Contains("no room", StringComparison.Ordinal) ? Outcome.NoRoom : Outcome.Other;
    }

    private async Task<string[]> MeasureAsync(TimeSpan time)
    {
        await using var others = await server.ConnectAsync();
        using var end = new CancellationTokenSource(time, TimeProvider.System);
        var flooding = Task.WhenAll(Enumerable.Range(0, Connections).Select(_ => FloodAsync(end.Token)));
        var checks = 0;
        var unready = 0;
        var refused = 0;
        for (; !flooding.IsCompleted; checks++)
        {
            await Task.Delay(TimeSpan.FromSeconds(1), TimeProvider.System, CancellationToken.None);
            unready += await server.IsReadyAsync() ? 0 : 1;
            refused += await AskAsync(others, $"THROTTLE.HOLD prepaid other-{checks} ID job") == Outcome.Allowed ? 0 : 1;
        }

        await flooding;

        // The full server must still have memory for new connections.
        var crowd = await Task.WhenAll(Enumerable.Range(0, Crowd).Select(_ => server.IsReadyAsync()));
        unready += crowd.Count(isReady => !isReady);
        return [.. _answers.Select(count => $"{count:N0}"), $"{unready} of {checks + Crowd:N0}", $"{refused} of {checks}"];
    }

    private async Task FloodAsync(CancellationToken end)
    {
        await using var connection = await server.ConnectAsync();
        while (!end.IsCancellationRequested)
        {
            var asking = Enumerable.Range(0, Pipeline).Select(_ => AskAsync(connection, commandOf(Interlocked.Increment(ref _sent))));
            foreach (var outcome in await Task.WhenAll(asking))
            {
                Interlocked.Increment(ref _answers[(int)outcome]);
            }
        }
    }
}
