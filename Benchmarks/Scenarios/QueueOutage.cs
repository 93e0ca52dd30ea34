using System.Net;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Throttle.Benchmarks.Measuring;
using Throttle.Benchmarks.Queues;
using Throttle.Testing;
using Throttle.Tests.Harness.Restarts;

namespace Throttle.Benchmarks.Scenarios;

/// <summary>Three silos deliver to a receiver that is slow, fails, asks for pauses, and recovers. One is killed; one restarts.</summary>
internal sealed class QueueOutage(Session session, WorkReceiver receiver, List<TrialServer> silos)
{
    private const int Items = 10_000;
    private const int Keys = 10;
    private const int Drain = 25;
    private const int Concurrency = 10;
    private const int TotalRate = 150;
    private const int TotalBurst = 15;

    public static async Task RunAsync(Session session)
    {
        await using var receiver = new WorkReceiver();
        await receiver.StartAsync();
        await using var store = new TrialStore(TrialStore.Redis);
        await store.StartAsync(RulesFor(receiver.Url), servers: 3);
        var outage = new QueueOutage(session, receiver, store.Servers);
        await outage.FailAsync();
        var retried = await outage.RecoverAsync();
        outage.Show(retried);
    }

    private static string RulesFor(string url) => $$"""
        version: 1
        rules:
          - id: work
            key: [user]
            limit: { algorithm: queue, capacity: {{2 * Items / Keys}}, drain: {{Drain}}/s }
            deliver: { url: "{{url}}", concurrency: {{Concurrency}}, counts-against: total }
          - id: total
            on-error: deny
            limit: { algorithm: token-bucket, capacity: {{TotalBurst}}, refill: {{TotalRate}}/s }
        """;

    private async Task FailAsync()
    {
        session.Progress("the receiver is slow");
        receiver.Delay = TimeSpan.FromSeconds(0.3);
        var enqueuing = Parallel.ForAsync(0, Items, new ParallelOptions { MaxDegreeOfParallelism = 16 }, (id, _) => new(EnqueueAsync(id)));
        await receiver.WaitForAsync(Items / 10);
        session.Progress("a silo is killed");
        await silos[1].KillAsync();
        await receiver.WaitForAsync(Items / 5);

        session.Progress("the receiver answers 404");
        receiver.Delay = TimeSpan.Zero;
        receiver.Status = StatusCodes.Status404NotFound;
        await silos[1].StartAsync();
        await receiver.WaitForAsync(Items / 2);
        session.Progress("another silo restarts");
        await silos[2].StopAsync();

        session.Progress("the receiver answers 403 with Retry-After");
        receiver.Status = StatusCodes.Status403Forbidden;
        await Task.WhenAll(enqueuing, silos[2].StartAsync(), receiver.WaitForAsync(receiver.Arrivals.Count + (4 * Keys)));
    }

    /// <returns>The number of dead letters that the one retry has found.</returns>
    private async Task<long> RecoverAsync()
    {
        session.Progress("the receiver works");
        receiver.Status = StatusCodes.Status204NoContent;
        await WaitUntilEmptyAsync();
        session.Progress("all dead letters are retried");
        var answer = await silos[0].Client.SendAsync(HttpMethod.Post, "/v1/rules/work/retry-failed", """{"allKeys":true}""");
        if (answer is not { Status: HttpStatusCode.OK, Body: { } body })
        {
            throw new InvalidOperationException($"The retry has failed: {answer}");
        }

        await WaitUntilEmptyAsync();
        return (long)JsonNode.Parse(body)!["count"]!;
    }

    /// <summary>Repeats the request with the same id until a silo accepts it.</summary>
    private Task EnqueueAsync(int id) => Eventually.IsTrueAsync(
        async () =>
        {
            var ready = silos.FindAll(silo => silo.IsReady);
            var answer = await ready[id % ready.Count].Client.SendAsync(HttpMethod.Post, $"/v1/queues/work/{id % Keys}?id={id}", $"{id}");
            return answer?.Status is HttpStatusCode.OK or HttpStatusCode.Accepted;
        },
        $"the item {id} is accepted");

    private async Task WaitUntilEmptyAsync()
    {
        foreach (var key in Enumerable.Range(0, Keys))
        {
            await Eventually.IsTrueAsync(() => IsEmptyAsync(key), $"the queue {key} is empty");
        }
    }

    private async Task<bool> IsEmptyAsync(int key)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(100), TimeProvider.System);
        var queue = (await silos[0].Client.GetAsync($"/v1/queues/work/{key}"))!.Value;
        var isRetrying = queue.TryGetProperty("retrying", out var letters) && letters.GetInt32() > 0;
        return queue.GetProperty("length").GetInt32() == 0 && !isRetrying;
    }

    private void Show(long retried)
    {
        var byStatus = receiver.Arrivals.ToLookup(arrival => arrival.Status);
        var done = byStatus[StatusCodes.Status204NoContent].ToArray();
        var arrived = done.DistinctBy(arrival => arrival.Id).Count();
        var busiestOfAKey = receiver.Arrivals.GroupBy(arrival => arrival.Key).Max(Arrival.CountBusiestSecond);
        var table = session.AddTable("What", "Number", "Bound");
        void Row(string what, long number, int? bound = null) =>
            table.Rows.Add([what, $"{number:N0}", number > bound ? $"{bound}, **exceeded**" : $"{bound}"]);
        Row("items accepted", Items);
        Row("answers with 404", byStatus[StatusCodes.Status404NotFound].Count());
        Row("answers with 403", byStatus[StatusCodes.Status403Forbidden].Count());
        Row("dead letters in the one retry", retried);
        Row("items that never arrived", Items - arrived, 0);
        Row("items that arrived once more", done.Length - arrived);
        var mostRepeats = done.GroupBy(arrival => arrival.Key).Max(key => key.Count() - key.DistinctBy(a => a.Id).Count());
        Row("– of one key", mostRepeats, Concurrency);
        Row("busiest second of one key", busiestOfAKey, Drain + 2);
        Row("busiest second of all keys", Arrival.CountBusiestSecond(receiver.Arrivals), TotalRate + TotalBurst);
    }
}
