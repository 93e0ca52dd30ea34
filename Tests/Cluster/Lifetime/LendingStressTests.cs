using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Tests.Cluster.Harness;
using Xunit.Abstractions;

namespace Throttle.Tests.Cluster.Lifetime;

/// <summary>
/// Buckets that move and silos that die while callers in every silo ask them directly. Time stands still, so that a bucket may grant its
/// limit and not one permit more, wherever it has been.
/// </summary>
[Trait("Category", "Exhaustive")]
public sealed class LendingStressTests(ITestOutputHelper output)
{
    private const int Users = 4;

    [Theory]
    [InlineData(Durability.Memory)]
    [InlineData(Durability.Persisted)]
    public async Task Move_UnderDirectLoad_AdmitsNoMoreThanTheLimit(Durability durability)
    {
        const int Moves = 60;
        const int Limit = 100_000;
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 3, Rules = [Fast(Limit, durability)] });
        await using var load = new Load([.. cluster.Silos.Select(cluster.ThrottleOf), cluster.Throttle], callersEach: 2, Users, callsAPause: 50);

        for (var i = 0; i < Moves; i++)
        {
            await load.AnsweredMoreAsync(500);
            await cluster.MoveShardAsync(cluster.Silos[i / Users % 3], "fast", $"{i % Users}");
        }

        var admitted = await load.StopAsync();
        Report(cluster, load, admitted, Limit, $"{Moves} moves");

        // What is left is all that is left: none was lost on the way, but what calls took that failed at a move.
        for (var user = 0; user < Users; user++)
        {
            var left = (await cluster.Throttle.PeekAsync(new([("user", $"{user}")], 0))).Remaining;
            Assert.InRange(admitted[user] + left, Limit - load.Failed, Limit);
        }
    }

    [Theory]
    [InlineData(Durability.Memory)]
    [InlineData(Durability.Persisted)]
    public async Task Kill_UnderDirectLoad_AdmitsNoMoreThanTheLimit(Durability durability)
    {
        // More than is taken before the first silo dies, and less than is asked for in the end.
        const int Limit = 1500;
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 4, Rules = [Fast(Limit, durability)] });
        await using var load = new Load([.. cluster.Silos.Select(cluster.ThrottleOf), cluster.Throttle], callersEach: 2, Users, callsAPause: 50);
        foreach (var victim in cluster.Silos.Skip(2).ToArray())
        {
            // Some on the silo that dies, and some where they are asked directly.
            for (var user = 0; user < Users; user++)
            {
                await load.AnsweredMoreAsync(500);
                await cluster.MoveShardAsync(user % 2 == 0 ? victim : cluster.Silos[user / 2], "fast", $"{user}");
            }

            await load.AnsweredMoreAsync(500);
            await cluster.CrashAsync(victim);
        }

        await load.AnsweredMoreAsync(4 * Users * Limit);
        var admitted = await load.StopAsync();
        Report(cluster, load, admitted, Limit, "2 silos killed");
        Assert.All(admitted, each => Assert.InRange(each, 1, Limit));
    }

    private static Rule Fast(int limit, Durability durability) => LimitBy.TokenBucket("fast", limit, $"{limit}/m", "user") with
    {
        Durability = durability,
        OnError = OnError.Deny,
    };

    private void Report(ThrottleCluster cluster, Load load, long[] admitted, int limit, string what)
    {
        var messages = cluster.Calls.SentOf(nameof(IBucketGrain.AcquireAsync));
        output.WriteLine(
            $"{what}: {load.Answered:N0} asked, {load.Answered - messages:N0} of them directly, {load.Failed} failed; "
            + $"admitted {string.Join(", ", admitted.Select(each => $"{each:N0}"))} of {limit:N0} each");
        Assert.InRange(messages, 1, load.Answered - 1000);
    }
}
