using System.Diagnostics;
using Throttle.Tests.Harness.Faults;

namespace Throttle.Tests.Harness.Outages;

/// <summary>Leaves an <see cref="Outage"/> in place under load. A supervisor starts each silo again that ends.</summary>
internal static class OutageTrial
{
    private const int Rate = 120;
    private const int GreedyKeys = 6;
    private const int Capacity = 10;
    private const int RefillSeconds = 5;
    private const string Balance = "balance";
    private const string Queue = "queue";

    private static readonly TimeSpan Warm = TimeSpan.FromSeconds(5);

    // By then, one call has timed out, and one probe.
    private static readonly TimeSpan UntilKnown = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Slow = TimeSpan.FromSeconds(1);
    private static readonly string[] Choices = ["allow", "deny", "local"];
    private static readonly string[] Limits = [.. LoadKey.Durabilities.SelectMany(kept => Choices.Select(choice => $"{kept}-{choice}"))];

    private static string Rules => string.Join('\n', [
        "version: 1",
        "rules:",
        .. Limits.Select(LimitOf),
        $$"""  - { id: {{Balance}}, key: [{{Balance}}], limit: { algorithm: credits, max: 100, initial: 100 }, on-error: deny }""",
        $$"""  - { id: {{Queue}}, key: [{{Queue}}], limit: { algorithm: queue, capacity: 10, drain: 1/s }, on-error: deny }""",
        .. Backlog.Rules,
    ]);

    public static async Task<OutageFigures> RunAsync(Outage outage, bool isPostgres, TimeSpan time)
    {
        using var cluster = await FaultCluster.StartAsync(Rules, movesClocks: false, isPostgres, silos: outage.Silos);
        using var balancer = new LoadBalancer(cluster.Silos.Select(silo => silo.Endpoint));
        await balancer.WaitUntilAllAreReadyAsync();
        using var backlog = new Backlog();
        using var stopping = new CancellationTokenSource();
        await using var caller = new HttpCaller(balancer);
        var load = new SteadyLoad(caller, ListKeys());
        var asking = load.RunAsync(Rate, stopping.Token);
        await load.WaitUntilSteadyAsync(Warm, time);
        await backlog.FillAsync(balancer.Next(), outage.IsStoreDown ? ["memory"] : LoadKey.Durabilities);

        var hurtAt = Stopwatch.GetTimestamp();
        var exits = Task.WhenAll(cluster.Silos.Select(silo => SuperviseAsync(silo, stopping.Token)));
        await outage.HurtAsync(cluster);
        await Task.Delay(time, TimeProvider.System);
        if (!outage.IsStoreDown)
        {
            await load.WaitUntilSteadyAsync(Warm, time);
        }

        await backlog.WaitUntilDeliveredAsync(time);
        await stopping.CancelAsync();

        Ask[] asks = [.. (await asking).Where(ask => ask.DueAt >= hurtAt)];
        RuleFigures[] rules = [.. asks.GroupBy(ask => ask.Key.Durability).Select(rule => Count([.. rule], hurtAt))];
        var answerable = rules.Where(rule => !outage.IsStoreDown || rule.Rule.StartsWith("memory", StringComparison.Ordinal));
        var recovered = answerable.Max(rule => rule.LastFailureSeconds);
        var later = asks.Where(ask => Since(hurtAt, ask) > UntilKnown).ToLookup(ask => Since(hurtAt, ask).TotalSeconds > recovered);
        return new(
            outage.Event,
            recovered,
            later[false].Count(ask => TimeOf(ask) > Slow),
            later[true].Select(ask => TimeOf(ask).TotalMilliseconds).DefaultIfEmpty().Max(),
            [.. (await exits).SelectMany(codes => codes)],
            balancer.ReadyCount,
            backlog.Missing,
            rules);
    }

    private static string LimitOf(string id) => $$"""
          - id: {{id}}
            key: [{{id}}]
            limit: { algorithm: token-bucket, capacity: {{Capacity}}, refill: 1/{{RefillSeconds}}s }
            durability: {{id.Split('-')[0]}}
            on-error: {{id.Split('-')[1]}}
        """;

    /// <summary>In each turn, every limit gets a greedy client and a new one.</summary>
    private static LoadKey[] ListKeys() =>
    [
        .. Enumerable.Range(0, 10_000).SelectMany(turn => (LoadKey[])[
            .. Limits.Select(rule => new LoadKey(rule, $"greedy-{turn % GreedyKeys}", IsBusy: true)),
            .. Limits.Append(Balance).Append(Queue).Select(rule => new LoadKey(rule, $"new-{rule}-{turn}", IsBusy: false))]),
    ];

    /// <returns>The exit codes.</returns>
    private static async Task<List<int>> SuperviseAsync(Node silo, CancellationToken cancellationToken)
    {
        var codes = new List<int>();
        while (!cancellationToken.IsCancellationRequested)
        {
            if (silo.HasEnded)
            {
                codes.Add(silo.ExitCode);
                silo.Launch();
            }

            await Task.Delay(TimeSpan.FromSeconds(1), TimeProvider.System, CancellationToken.None);
        }

        return codes;
    }

    private static RuleFigures Count(Ask[] asks, long hurtAt)
    {
        var innocent = Array.FindAll(asks, ask => !ask.Key.IsBusy);
        var greedy = asks.Where(ask => ask.Key.IsBusy).GroupBy(ask => ask.Key).Select(key => key.Count(HasPassed));
        var failures = asks.Where(ask => ask.Outcome is not (Outcome.Granted or Outcome.Refused));
        return new(
            asks[0].Key.Durability,
            innocent.Length,
            innocent.Count(ask => !HasPassed(ask)),
            Capacity + (int)(Since(hurtAt, asks[^1]).TotalSeconds / RefillSeconds),
            greedy.DefaultIfEmpty().Max(),
            failures.Select(ask => Since(hurtAt, ask).TotalSeconds).DefaultIfEmpty().Max(),
            asks.Count(ask => Since(hurtAt, ask) > UntilKnown && TimeOf(ask) > Slow));
    }

    private static bool HasPassed(Ask ask) => ask.Outcome is Outcome.Granted or Outcome.FailedOpen;

    private static TimeSpan Since(long hurtAt, Ask ask) => Stopwatch.GetElapsedTime(hurtAt, ask.DueAt);

    private static TimeSpan TimeOf(Ask ask) => Stopwatch.GetElapsedTime(ask.DueAt, ask.AnsweredAt);
}
