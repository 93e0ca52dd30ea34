using System.Globalization;
using System.Net;
using Xunit.Abstractions;

namespace Throttle.Tests.Cluster.Replicas;

/// <summary>
/// Three real replicas and a real Redis under steady traffic. In each scene nobody gets a 500, no process ends by itself, no innocent client
/// is refused, and the greedy one stays within the manual's bound.
/// </summary>
[Trait("Category", "Exhaustive")]
public sealed class ReplicaSceneTests(ITestOutputHelper output)
{
    private const int Balance = 10_000;

    [RedisFact]
    public async Task Deployments_UnderTraffic_ChangeTheRulesAndLoseNothing()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var fleet = new ReplicaFleet(redis, "shop");
        await fleet.StartThreeAsync(release: 1);
        await fleet.ShareAsync();
        var traffic = new SteadyTraffic(fleet);
        await using (traffic)
        {
            await PlayAsync("rollout", fleet, traffic, () => RollOutAsync(fleet));
            await PlayAsync("canary", fleet, traffic, () => TryCanaryAsync(fleet));
            await PlayAsync("rollback", fleet, traffic, () => RollBackAsync(fleet));
            await PlayAsync("second application", fleet, traffic, () => RunAnotherAsync(redis, fleet));
        }

        await ExpectNothingLostAsync(fleet, traffic);
    }

    [RedisFact]
    public async Task Failures_UnderTraffic_NeverTakeTheApplicationDown()
    {
        await using var redis = await RedisServer.StartAsync();
        await redis.StopAsync();
        await using var fleet = new ReplicaFleet(redis, "shop");
        await using var traffic = new SteadyTraffic(fleet);

        await PlayAsync("Redis absent at the start", fleet, traffic, () => StartWithoutRedisAsync(redis, fleet));
        await PlayAsync("kill of one", fleet, traffic, () => KillAsync(fleet, [fleet.Serving[0]]), losses: 1);
        await PlayAsync("frozen replica", fleet, traffic, () => FreezeAsync(fleet, traffic), losses: 1);
        await PlayAsync("kill of all", fleet, traffic, () => KillAsync(fleet, [.. fleet.Serving]), losses: 1);
        await ExpectMailAsync(fleet, [.. traffic.AcceptedMail]);
        await PlayAsync("Redis down, and back empty", fleet, traffic, () => LoseRedisAsync(redis, fleet, traffic));
    }

    private static async Task RollOutAsync(ReplicaFleet fleet)
    {
        var old = fleet.Serving.ToArray();
        await ReplaceAsync(fleet, old[0], release: 2);
        await fleet.ExpectLimitAsync("api", 10);
        await ReplaceAsync(fleet, old[1], release: 2);

        // The last old replica restarts, and changes nothing.
        await fleet.StopAsync(old[2]);
        var restarted = await fleet.StartAsync(release: 1);
        await fleet.ShareAsync();
        Assert.Equal("10 of 10", await restarted.ReadAsync("left/api?user=nobody"));
        await ReplaceAsync(fleet, restarted, release: 2);
        await fleet.ExpectLimitAsync("export", 10);
    }

    private static async Task TryCanaryAsync(ReplicaFleet fleet)
    {
        var canary = await fleet.StartAsync(release: 3);
        await fleet.ExpectLimitAsync("api", 5);
        await fleet.ExpectLimitAsync("beta", 5);
        await fleet.StopAsync(canary);
        await fleet.ExpectLimitAsync("api", 10);
        await fleet.ExpectLimitAsync("beta", null);
    }

    private static async Task RollBackAsync(ReplicaFleet fleet)
    {
        foreach (var replica in fleet.Serving.ToArray())
        {
            await fleet.ExpectLimitAsync("export", 10);
            await ReplaceAsync(fleet, replica, release: 1);
        }

        await fleet.ExpectLimitAsync("api", 20);
        await fleet.ExpectLimitAsync("export", null);
    }

    private static async Task RunAnotherAsync(RedisServer redis, ReplicaFleet fleet)
    {
        await using var other = new ReplicaFleet(redis, "blog");
        var replica = await other.StartAsync(release: 3);
        await other.ShareAsync();
        Assert.Equal($"{Balance} of {Balance}", await replica.ReadAsync("left/paid?user=buyer"));
        await other.ExpectLimitAsync("api", 5);
        await fleet.ExpectLimitAsync("api", 20);
        await other.StopAsync(replica);
    }

    private static async Task ReplaceAsync(ReplicaFleet fleet, ReplicaProcess old, int release)
    {
        await fleet.StartAsync(release);
        await fleet.ShareAsync();
        await fleet.StopAsync(old);
    }

    private static async Task StartWithoutRedisAsync(RedisServer redis, ReplicaFleet fleet)
    {
        await fleet.StartThreeAsync(release: 2);
        await Task.WhenAll(fleet.Serving.Select(replica => replica.Process.WaitForOutputAsync("Redis cannot be used")));
        Assert.Equal(12, await fleet.CountProbesAsync());
        Assert.Equal("Degraded", await fleet.Serving[0].ReadAsync("health"));
        await redis.StartAgainAsync();
    }

    private static async Task KillAsync(ReplicaFleet fleet, ReplicaProcess[] victims)
    {
        await Task.WhenAll(victims.Select(fleet.KillAsync));
        await Task.WhenAll(victims.Select(victim => fleet.StartAsync(victim.Release)));
    }

    private static async Task FreezeAsync(ReplicaFleet fleet, SteadyTraffic traffic)
    {
        var frozen = fleet.Serving[0];
        fleet.Withdraw(frozen);
        frozen.Process.Freeze();
        await ServeAsync(traffic, TimeSpan.FromMinutes(1));
        await fleet.ShareAsync();
        frozen.Process.Thaw();
        fleet.Admit(frozen);
        await frozen.Process.WaitForOutputAsync("It joins them again");
    }

    private static async Task LoseRedisAsync(RedisServer redis, ReplicaFleet fleet, SteadyTraffic traffic)
    {
        await redis.StopAsync();
        await ServeAsync(traffic, TimeSpan.FromSeconds(15));
        await fleet.ShareAsync();
        await redis.StartAgainAsync();

        // A replica that starts now finds an empty table, or one that the others have just written back.
        await ReplaceAsync(fleet, fleet.Serving[0], release: 2);
    }

    /// <summary>Lets the traffic go on, and makes sure that it gets answers meanwhile.</summary>
    private static Task ServeAsync(SteadyTraffic traffic, TimeSpan time)
    {
        var began = TimeProvider.System.GetTimestamp();
        var before = traffic.Answers.Count;
        return Eventually.IsTrueAsync(
            () => TimeProvider.System.GetElapsedTime(began) >= time && traffic.Answers.Count > before + 100, "the traffic gets answers");
    }

    private static async Task ExpectNothingLostAsync(ReplicaFleet fleet, SteadyTraffic traffic)
    {
        await ExpectMailAsync(fleet, traffic.AcceptedMail);
        var paid = traffic.Answers.Where(answer => answer.Client == "paid").ToList();
        var left = int.Parse((await fleet.Serving[0].ReadAsync("left/paid?user=buyer")).Split(' ')[0], CultureInfo.InvariantCulture);

        // On a busy machine a call can time out, and its caller then gets an error whose outcome is unknown.
        Assert.InRange(Balance - left, paid.Count(answer => answer.Status == HttpStatusCode.OK), paid.Count);
    }

    private static Task ExpectMailAsync(ReplicaFleet fleet, IReadOnlyCollection<string> accepted)
    {
        Assert.NotEmpty(accepted);
        return Eventually.IsTrueAsync(
            () => fleet.Printed is var printed && accepted.All(id => printed.Contains($"Delivered <{id}>", StringComparison.Ordinal)),
            "all accepted mail has arrived");
    }

    private async Task PlayAsync(string scene, ReplicaFleet fleet, SteadyTraffic traffic, Func<Task> play, int losses = 0)
    {
        var began = TimeProvider.System.GetTimestamp();
        var earlierAnswers = traffic.Answers.Count;
        var ended = fleet.All.Count(replica => replica.IsEnded);
        try
        {
            await play();
            await fleet.ShareAsync();
            await ServeAsync(traffic, TimeSpan.Zero);
        }
        catch (Exception)
        {
            output.WriteLine(fleet.Printed);
            throw;
        }

        var seconds = TimeProvider.System.GetElapsedTime(began).TotalSeconds;
        var answers = traffic.Answers.Skip(earlierAnswers).ToList();
        var counts = answers.CountBy(answer => $"{answer.Client} {(int)answer.Status}").Select(count => $"{count.Key}: {count.Value}");
        output.WriteLine($"{scene}, {seconds:0} s: {string.Join(", ", counts.Order(StringComparer.Ordinal))}");

        // The shared limit, one more for each process and for each crash, and the refill of the shared one and of four replicas.
        var (capacity, rate) = fleet.All.Any(replica => replica.Release == 1) ? (20, 2) : (10, 1);
        var bound = ((1 + fleet.All.Count - ended + losses) * capacity) + ((1 + 4) * rate * seconds);
        Assert.InRange(answers.Count(answer => answer is ("greedy", HttpStatusCode.OK)), 1, bound);
        Assert.DoesNotContain(answers, answer => answer is { Client: "innocent" or "daily", Status: not HttpStatusCode.OK });
        Assert.DoesNotContain(answers, answer => answer.Status == HttpStatusCode.InternalServerError);
        Assert.DoesNotContain(fleet.All, replica => replica.Process.HasExited && !replica.IsEnded);
    }
}
