using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Throttle.Core.Time;
using Throttle.Grains.Membership;
using Throttle.Grains.MemberTables;
using Throttle.Grains.Storage;
using Throttle.Persistence.Redis;
using Throttle.Silo.Stores;
using Throttle.Tests.Cluster.Upkeep;

namespace Throttle.Tests.Cluster.Stores;

/// <summary>Whether the silos of a membership table use this store.</summary>
[Trait("Category", "Exhaustive")]
public sealed class RollCallTests
{
    private const string Server = ServerRows.ServerName + "1";
    private const string Other = "Silo_1";
    private static readonly SiloAddress Self = SiloAddress.New(IPAddress.Loopback, 9, 8);

    private readonly VirtualTimeProvider _time = new(new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));

    private DateTime Now => _time.GetUtcNow().UtcDateTime;

    [RedisFact]
    public async Task Join_WaitsForASignOrForTheSilenceOfEachRow()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var store = await StoreTests.ConnectAsync(RedisAddress.Parse(redis.ConnectionString));
        (string Name, int Port, int Age, int Interval, bool IsAlive, int Seconds, SiloStatus Status)[] cases =
        [
            (Server, 1, 0, 30, false, 30, SiloStatus.Dead), (Server, 1, 0, 600, false, 30, SiloStatus.Dead), (Server, 1, 0, 1, false, 4, SiloStatus.Dead),
            (Server, 1, 86_400, 30, false, 15, SiloStatus.Dead), (Server, 1, -86_400, 30, false, 30, SiloStatus.Dead),
            (Server, 1, 86_400, 30, true, 15, SiloStatus.Active), (Server, 9, 0, 30, false, 0, SiloStatus.Active),
            (Other, 1, 0, 30, false, 90, SiloStatus.Dead), (Other, 1, 0, 1, true, 15, SiloStatus.Active), (Other, 1, 86_400, 600, false, 45, SiloStatus.Dead),
            (Other, 1, 599, 600, false, 0, SiloStatus.Active),
        ];
        foreach (var (number, (name, port, age, interval, isAlive, seconds, status)) in cases.Index())
        {
            var row = await ListAsync(store, $"{number}", MemberRowsTests.Row(port, Now.AddSeconds(-age), name));

            var waited = await RunAsync(
                new RollCall(store, _time).AwaitMembersAsync(Self, $"{number}", OptionsOf(interval, longest: 300), Answering(() => null), (_, _) => { }, default),
                second => isAlive && second == 15 ? store.Members.ConfirmAsync($"{number}", row.SiloAddress, Now) : Task.CompletedTask);

            Assert.Equal((number, seconds, status), (number, waited, await StatusAsync(store, $"{number}")));
        }

        await ListAsync(store, "slow", MemberRowsTests.Row(1, Now, Server));
        var fault = await Assert.ThrowsAsync<OrleansConfigurationException>(() => RunAsync(
            new RollCall(store, _time).AwaitMembersAsync(Self, "slow", OptionsOf(30, longest: 10), Answering(() => null), (_, _) => { }, default)));
        Assert.Contains("127.0.0.1:1 have given no sign", fault.Message, StringComparison.Ordinal);
    }

    [RedisFact]
    public async Task Import_RunsOnlyOnceNoSiloCanBeAlive()
    {
        await using var redis = await RedisServer.StartAsync();
        (string Name, int Age, bool IsAlive, bool IsRefused, SiloStatus Status)[] cases =
        [
            (Server, 89, false, true, SiloStatus.Active), (Server, 90, false, false, SiloStatus.Dead), (Server, 86_400, true, true, SiloStatus.Active),
            (Other, 659, false, true, SiloStatus.Active), (Other, 660, false, false, SiloStatus.Active),
        ];
        foreach (var (number, (name, age, isAlive, isRefused, status)) in cases.Index())
        {
            await using var store = await StoreTests.ConnectAsync(RedisAddress.Parse(redis.ConnectionString), $"{number}");
            var row = await ListAsync(store, "any", MemberRowsTests.Row(1, Now.AddSeconds(-age), name));

            // The clock of the living silo is a day behind.
            var fault = await Record.ExceptionAsync(() => RunAsync(
                new RollCall(store, _time).RequireNoSiloAsync(default),
                second => isAlive && second == 2 ? store.Members.ConfirmAsync("any", row.SiloAddress, Now.AddDays(-1)) : Task.CompletedTask));

            Assert.Equal((number, isRefused, status), (number, fault is IOException, await StatusAsync(store, "any")));
        }
    }

    [RedisFact]
    public async Task Join_BesideASilentSiloThatAnswers_MarksItDeadOnlyIfItWorksWithAnotherStore()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var store = await StoreTests.ConnectAsync(RedisAddress.Parse(redis.ConnectionString));
        var details = new SiloDetailsWire("", 0, 0, 0, 0, 0, [], [], []);
        var calls = 0;
        (string Name, Func<SiloDetailsWire?> Answer, bool IsCopy)[] cases =
        [
            (Server, () => details with { Heartbeats = ++calls }, true),
            (Server, () => details with { Heartbeats = 7 }, false),
            (Server, () => ++calls % 4 == 0 ? details with { Heartbeats = 7 } : null, false),
            (Server, () => details, true),
            (Server, () => details with { StorageProblem = "wrong password" }, false),
            (Other, () => details, false),
        ];

        foreach (var (number, (name, answer, isCopy)) in cases.Index())
        {
            await ListAsync(store, $"{number}", MemberRowsTests.Row(1, Now, name));

            var fault = await Record.ExceptionAsync(() => RunAsync(
                new RollCall(store, _time).AwaitMembersAsync(Self, $"{number}", OptionsOf(30, longest: 100), Answering(answer), (_, _) => { }, default)));

            Assert.Equal((number, isCopy ? SiloStatus.Dead : SiloStatus.Active), (number, await StatusAsync(store, $"{number}")));
            Assert.Equal(isCopy ? null : true, fault?.Message.Contains("as after a new password", StringComparison.Ordinal));
        }
    }

    [RedisFact]
    public async Task Server_OnACopy_StartsAloneAndLeavesTheOriginalRunning()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var copied = await RedisServer.StartAsync();
        await using var store = await StoreTests.ConnectAsync(RedisAddress.Parse(redis.ConnectionString));
        await using var copy = await StoreTests.ConnectAsync(RedisAddress.Parse(copied.ConnectionString));

        // A server gives its signs whatever this interval is.
        await using var original = new DataServer { SharedStore = ("Cluster:Redis", redis.ConnectionString), Settings = [("Cluster:AliveInterval", "10m")] };
        await original.StartAsync();
        await ListAsync(copy, "throttle", (await store.Members.ReadAsync("throttle"))!.Members.Single().Item1);
        await using var server = new DataServer { SharedStore = ("Cluster:Redis", copied.ConnectionString), Settings = [("Cluster:AliveInterval", "1s")] };

        await server.StartAsync();
        await server.SendAllAsync("POST /v1/buckets/prepaid/a/credit {'permits':5}");
        await server.StopAsync();

        Assert.Equal(0, await original.RemainingAsync("prepaid/a"));
        var members = original.Server.Services.GetRequiredService<IClusterMembershipService>().CurrentSnapshot.Members;
        Assert.Equal(SiloStatus.Active, members.Values.Single().Status);
    }

    [RedisFact]
    public async Task Server_WithANewLoginWhileTheOthersAreLockedOut_DoesNotSplitTheCluster()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var store = await StoreTests.ConnectAsync(RedisAddress.Parse(redis.ConnectionString));
        await redis.TellAsync("ACL SETUSER throttle on >old ~* &* +@all");
        await using var running = new DataServer { SharedStore = ("Cluster:Redis", $"{redis.ConnectionString},user=throttle,password=old") };
        await running.StartAsync();
        await redis.TellAsync("ACL SETUSER throttle resetkeys");
        await using var joining = new DataServer
        {
            SharedStore = ("Cluster:Redis", redis.ConnectionString),
            Settings = [("Cluster:AliveInterval", "1s"), ("Cluster:JoinTimeout", "6s")],
        };

        var fault = await Record.ExceptionAsync(() => joining.StartAsync());
        await redis.TellAsync("ACL SETUSER throttle ~*");

        Assert.Contains("have given no sign of life", fault?.Message, StringComparison.Ordinal);
        var self = running.Server.Services.GetRequiredService<ILocalSiloDetails>().SiloAddress;
        Assert.Equal(SiloStatus.Active, (await store.Members.ReadAsync("throttle"))!.TryGet(self)!.Item1.Status);
        await Eventually.IsTrueAsync(() => running.Server.Services.GetRequiredService<IStoreHealth>().Problem is null, "the store works again");
    }

    private SilentSilos Answering(Func<SiloDetailsWire?> answer) => new(_ => Task.FromResult(answer()), _time);

    private static ClusterMembershipOptions OptionsOf(int interval, int longest) =>
        new() { IAmAliveTablePublishTimeout = TimeSpan.FromSeconds(interval), MaxJoinAttemptTime = TimeSpan.FromSeconds(longest) };

    private static async Task<MembershipEntry> ListAsync(SharedStore store, string clusterId, MembershipEntry row)
    {
        await store.Members.CreateAsync(clusterId);
        Assert.True(await store.Members.WriteAsync(clusterId, 0, 1, [row]));
        return row;
    }

    private static async Task<SiloStatus> StatusAsync(SharedStore store, string clusterId) => (await store.Members.ReadAsync(clusterId))!.Members.Single().Item1.Status;

    /// <summary>Advances the clock by a second whenever the roll call pauses, and returns the seconds.</summary>
    private async Task<int> RunAsync(Task running, Func<int, Task>? beforeSecond = null)
    {
        for (var second = 0; ; second++)
        {
            await Eventually.IsTrueAsync(() => running.IsCompleted || _time.TimerCount > 0, "the roll call pauses or ends");
            if (running.IsCompleted)
            {
                await running;
                return second;
            }

            await (beforeSecond?.Invoke(second + 1) ?? Task.CompletedTask);
            _time.Advance(TimeSpan.FromSeconds(1));
        }
    }
}
