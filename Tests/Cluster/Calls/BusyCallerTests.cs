using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Calls;

/// <summary>More callers than threads call the buckets of their own silo, without a pause.</summary>
[Trait("Category", "Exhaustive")]
public sealed class BusyCallerTests
{
    private const int MostCalls = 20;
    private static readonly int Callers = Math.Max(500, 20 * Environment.ProcessorCount);

    [Theory]
    [InlineData("new key")]
    [InlineData("new and warm key")]
    [InlineData("batch")]
    [InlineData("id")]
    [InlineData("wait")]
    [InlineData("queue")]
    public async Task Calls_InALoop_LetOlderWorkRun(string kind)
    {
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 1 });
        await cluster.UseAsync(
            LimitBy.TokenBucket("user", 100, "100/s", "user"),
            LimitBy.TokenBucket("team", 100, "100/s", "team"),
            LimitBy.Queue("mail", 10, "1/s", "box") with { Durability = Durability.Memory });
        await cluster.OpenShardsAsync();
        var services = cluster.Silos[0].ServiceProvider;
        var callers = Enumerable.Range(0, Callers).Select(caller => CallOf(kind, services, $"{caller}")).ToList();
        await Task.WhenAll(callers.Select(call => call()));

        var counts = await Task.WhenAll(callers.Select(CountCallsBeforeOlderWorkAsync));

        // Single counts vary, because the system can suspend the thread that has just taken the older work.
        var median = counts.Order().ElementAt(Callers / 2);
        Assert.InRange(median, 0, MostCalls / 4);
    }

    private static async Task<int> CountCallsBeforeOlderWorkAsync(Func<Task> call)
    {
        await QueueWorkAsync().ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var older = QueueWorkAsync();
        var count = 0;
        while (!older.IsCompleted && count < MostCalls)
        {
            await call();
            count++;
        }

        return count;
    }

    private static Task QueueWorkAsync() =>
        Task.Factory.StartNew(() => { }, CancellationToken.None, TaskCreationOptions.PreferFairness, TaskScheduler.Default);

    private static Func<Task> CallOf(string kind, IServiceProvider services, string key)
    {
        var throttle = services.GetRequiredService<IThrottle>();
        var queues = services.GetRequiredService<IWorkQueues>();
        return kind switch
        {
            "new key" => async () => await throttle.AcquireAsync([NewUser()]),
            "new and warm key" => async () => await throttle.AcquireAsync([NewUser(), ("team", key)]),
            "batch" => async () => await throttle.ReserveEachAsync([new([NewUser()]), new([("team", key)])]),
            "id" => async () => await throttle.AcquireAsync(new ThrottleRequest([("user", key)]) { Id = new(key) }),
            "wait" => async () => await throttle.AcquireAsync([NewUser()], 1, TimeSpan.FromSeconds(1)),
            _ => async () => await queues.InspectAsync("mail", key),
        };
    }

    private static (string Name, string Value) NewUser() => ("user", $"{Guid.NewGuid()}");
}
