using System.Globalization;
using System.Net;
using StackExchange.Redis;
using Throttle.Grains.Storage;
using Throttle.Persistence.Redis;
using Throttle.Silo.Stores;
using static Throttle.Tests.Cluster.Stores.RecordsContract;

namespace Throttle.Tests.Cluster.Stores;

/// <summary>Concurrent calls share a script, and each still gets the outcome that it would get alone.</summary>
[Trait("Category", "Exhaustive")]
public sealed class RedisGroupTests : IAsyncLifetime
{
    private const int Calls = 100;
    private const int Odd = 50;
    private const string Pause = "CLIENT PAUSE 600000 WRITE";

    private RedisServer _redis = null!;
    private RedisLink _link = null!;
    private RedisStore _store = null!;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await using var redis = _redis;
        await (_store?.DisposeAsync() ?? default);
    }

    [RedisFact]
    public async Task Calls_WithTheRightsOfTheManual_ShareScriptsAndKeepTheLayout()
    {
        _redis = await RedisServer.StartAsync();
        var manual = await File.ReadAllLinesAsync(Path.Combine(Repository.Root, "docs", "storage.md"));
        await _redis.TellAsync(manual.First(line => line.StartsWith("ACL SETUSER", StringComparison.Ordinal)));
        await ConnectAsync(",user=throttle,password=PASSWORD");

        Assert.All(await Task.WhenAll(await TogetherAsync(ReadAsync)), Assert.Null);
        Assert.InRange(await ScriptsAsync(), 1, 2);
        Assert.Equal(Calls, await CountAsync("hmget"));

        var tags = await WriteAllAsync();
        Assert.InRange(await ScriptsAsync(), 1, 2);
        Assert.Equal($"*4\r\n$4\r\netag\r\n${tags[65]!.Length}\r\n{tags[65]}\r\n$4\r\ndata\r\n$1\r\nA\r\n", await _redis.TellAsync($"HGETALL {KeyOf(65)}"));
        await ExpectAllAsync(tags);

        var deleted = await Task.WhenAll(await TogetherAsync(i => DeleteAsync(i, i == Odd ? "other" : tags[i])));
        Assert.All(deleted, (isDeleted, i) => Assert.Equal(i != Odd, isDeleted));
        Assert.InRange(await ScriptsAsync(), 1, 2);
    }

    [RedisFact]
    public async Task Key_OfAnotherType_FailsAlone()
    {
        await StartAsync();
        await _redis.TellAsync($"SET {KeyOf(Odd)} text");

        var tags = await OnlyOddFailsAsync(WriteAsync, "WRONGTYPE");
        Assert.InRange(await ScriptsAsync(), 2, 3);
        Assert.Equal(tags, (await Task.WhenAll(await TogetherAsync(ReadAsync))).Select(record => record?.Tag));
        await OnlyOddFailsAsync(i => DeleteAsync(i, tags[i]), "WRONGTYPE");
    }

    [RedisFact]
    public async Task Key_Forbidden_FailsAlone()
    {
        await StartAsync();
        var allowed = Enumerable.Range(0, Calls).Where(i => i != Odd).Select(i => $"~{KeyOf(i)}");
        await _redis.TellAsync($"ACL SETUSER default resetkeys ~throttle/unused {string.Join(' ', allowed)}");

        await OnlyOddFailsAsync(WriteAsync, "lacks a right");
        await OnlyOddFailsAsync(ReadAsync, "lacks a right");
    }

    [RedisFact]
    public async Task Records_ClearedByOrleansOrWithoutAField_AreToldApart()
    {
        await StartAsync();
        await _redis.TellAsync($"HSET {KeyOf(10)} etag {Guid.Empty:N} data \"\"\r\nHSET {KeyOf(11)} etag a\r\nHSET {KeyOf(12)} data b");

        var found = await Task.WhenAll(await TogetherAsync(ReadAsync));
        var tags = await WriteAllAsync();

        Assert.Equal([("a", 0), ("", 1)], found.OfType<RawRecord>().Select(record => (record.Tag, record.Value.Length)));
        Assert.All(tags, (tag, i) => Assert.Equal(i == 11, tag is null));
    }

    [RedisFact]
    public async Task Redis_Full_ReadsAndDeletesButTakesNoWriteBehindADeletion()
    {
        await StartAsync();
        var tags = await WriteAllAsync();
        await _redis.TellAsync("CONFIG SET maxmemory 1");
        await ExpectAllAsync(tags);

        var outcomes = await TogetherAsync(async i =>
        {
            var deleting = DeleteAsync(i, tags[i]);
            var full = await Assert.ThrowsAsync<IOException>(() => WriteAsync(Calls + i));
            return await deleting && full.Message.Contains("maxmemory", StringComparison.Ordinal);
        });

        Assert.All(await Task.WhenAll(outcomes), Assert.True);
        Assert.Equal(":0\r\n", await _redis.TellAsync("DBSIZE"));
    }

    [RedisFact]
    public async Task Redis_ReadOnly_ReadsAndFailsEachWrite()
    {
        await StartAsync();
        var tags = await WriteAllAsync();
        await _redis.TellAsync($"REPLICAOF 127.0.0.1 {FreePorts.Take()}");

        await ExpectReadsToShareAScriptAsync(tags);
        await Task.WhenAll(Enumerable.Range(Calls, Calls).Select(i => Assert.ThrowsAsync<IOException>(() => WriteAsync(i))));
    }

    [RedisFact]
    public async Task Redis_WithWritesPausedAndScriptsFlushed_Reads()
    {
        await StartAsync();
        var tags = await WriteAllAsync();
        await ExpectAllAsync(tags);
        await _redis.TellAsync($"SCRIPT FLUSH\r\n{Pause}");

        await ExpectReadsToShareAScriptAsync(tags);
    }

    [RedisFact]
    public async Task Proxy_AnswersCrossSlot_GetsSingleCommandsFromThenOn()
    {
        // A client that may not ask for the kind of server sees this node as it would see a proxy.
        await StartClusterAsync(",protocol=resp2,$CLUSTER=,$INFO=,$HELLO=,version=7.0");
        Assert.False(_link.IsSharded);

        var tags = await WriteAllAsync();
        Assert.Contains("CROSSSLOT", await _redis.TellAsync("INFO errorstats"), StringComparison.Ordinal);
        await ExpectAllAsync(tags);
        Assert.All(await Task.WhenAll(await TogetherAsync(i => DeleteAsync(i, tags[i]))), Assert.True);

        await WriteAllAsync();
        Assert.Equal(Calls, await ScriptsAsync());
        Assert.DoesNotContain("CROSSSLOT", await _redis.TellAsync("INFO errorstats"), StringComparison.Ordinal);
    }

    [RedisFact]
    public async Task Proxy_ReportsNoVersion_GetsSingleCommands()
    {
        await StartClusterAsync(",protocol=resp2,$CLUSTER=,$INFO=,$HELLO=");

        await WriteAllAsync();

        Assert.True(_link.IsSharded);
        Assert.DoesNotContain("CROSSSLOT", await _redis.TellAsync("INFO errorstats"), StringComparison.Ordinal);
    }

    [RedisFact]
    public async Task RedisCluster_GetsSingleCommands()
    {
        await StartClusterAsync("");

        await WriteAllAsync();

        Assert.Equal((true, Calls), (_link.IsSharded, await ScriptsAsync()));
    }

    [RedisFact]
    public async Task Records_Large_StayOutOfGroups()
    {
        await StartAsync();
        await Task.WhenAll(await TogetherAsync(i => _store.WriteAsync(Name($"{i}"), null, new byte[256 << 10])));
        Assert.Equal(Calls, await ScriptsAsync());

        // The slow log has the commands that a client sends with its address, and those of a script without one.
        await _redis.TellAsync("CONFIG SET slowlog-max-len 1000\r\nCONFIG SET slowlog-log-slower-than 0");
        Assert.All(await Task.WhenAll(await TogetherAsync(ReadAsync)), record => Assert.Equal(256 << 10, record!.Value.Length));
        var log = (RedisResult[])(await _link.RunAsync(database => database.ExecuteAsync("SLOWLOG", "GET", 1_000)))!;
        var alone = log.Count(entry => (string?)entry[3][0] == "HMGET" && $"{entry[4]}".StartsWith("127.", StringComparison.Ordinal));
        Assert.InRange(alone, Calls - 8, Calls);
    }

    [RedisFact]
    public async Task Group_Hung_DoesNotHoldBackLaterCalls()
    {
        _redis = await RedisServer.StartAsync();
        await using var relay = new RecordingRelay(FreePorts.Take()) { Target = new(IPAddress.Loopback, _redis.Port) };
        _store = await RedisStore.OpenAsync(RedisAddress.Parse($"127.0.0.1:{relay.Port},{Patience.OfRedis}"), "throttle");
        await _redis.TellAsync(Pause);

        var hung = new List<Task>();
        foreach (var i in Enumerable.Range(0, 4))
        {
            hung.Add(i < 2 ? WriteAsync(i) : ReadAsync(i));
            await Eventually.IsTrueAsync(() => Task.FromResult(relay.Contains(KeyOf(i))), $"call {i} is sent");
        }

        Assert.DoesNotContain(hung, call => call.IsCompleted);
        await _redis.TellAsync("CLIENT UNPAUSE");
        await Task.WhenAll(hung);
    }

    private static string KeyOf(int i) => $"throttle/state/throttle-leaky-bucket/rule/{i}/bucket";

    private Task<RawRecord?> ReadAsync(int i) => _store.ReadAsync(Name($"{i}"));

    private Task<string?> WriteAsync(int i) => _store.WriteAsync(Name($"{i}"), null, [(byte)i]);

    private Task<bool> DeleteAsync(int i, string? tag) => _store.DeleteAsync(Name($"{i}"), tag ?? "");

    private async Task<string?[]> WriteAllAsync() => await Task.WhenAll(await TogetherAsync(WriteAsync));

    private async Task ExpectAllAsync(string?[] tags) => Assert.All(
        await Task.WhenAll(await TogetherAsync(ReadAsync)),
        (record, i) => Assert.Equal((Name($"{i}"), tags[i], (byte)i), (record!.Name, record.Tag, record.Value.Single())));

    /// <summary>Repeats the reads until some form a group, for the states in which <see cref="TogetherAsync"/> cannot hold the connection.</summary>
    private async Task ExpectReadsToShareAScriptAsync(string?[] tags)
    {
        await _redis.TellAsync("CONFIG RESETSTAT");
        await Eventually.IsTrueAsync(
            async () =>
            {
                Assert.Equal(tags, (await Task.WhenAll(Enumerable.Range(0, Calls).Select(ReadAsync))).Select(record => record?.Tag));
                return await ScriptsAsync() > 0;
            },
            "reads share a script");
    }

    private async Task<T?[]> OnlyOddFailsAsync<T>(Func<int, Task<T?>> call, string reason)
    {
        var calls = await TogetherAsync(call);
        Assert.Contains(reason, (await Assert.ThrowsAnyAsync<IOException>(() => calls[Odd])).Message, StringComparison.Ordinal);
        calls[Odd] = Task.FromResult<T?>(default);
        var results = await Task.WhenAll(calls);
        Assert.Single(results, result => Equals(result, default(T)));
        return results;
    }

    /// <summary>Resets the counts, and starts calls while a paused command holds the connection. So they form at most two groups.</summary>
    private async Task<Task<T>[]> TogetherAsync<T>(Func<int, Task<T>> call)
    {
        await _redis.TellAsync($"CONFIG RESETSTAT\r\n{Pause}");
        var holding = _link.RunAsync(database => database.HashDeleteAsync("throttle/unused", "data"));
        await _redis.WaitForAsync("INFO clients", "blocked_clients:1");
        var calls = Enumerable.Range(0, Calls).Select(call).ToArray();
        await _redis.TellAsync("CLIENT UNPAUSE");
        await holding;
        return calls;
    }

    private async Task<int> ScriptsAsync() => await CountAsync("eval") + await CountAsync("evalsha");

    private async Task<int> CountAsync(string command) => (await _redis.TellAsync("INFO commandstats")).Split($"cmdstat_{command}:calls=") is [_, var rest]
        ? int.Parse(rest.Split(',')[0], CultureInfo.InvariantCulture)
        : 0;

    private async Task StartAsync()
    {
        _redis = await RedisServer.StartAsync();
        await ConnectAsync("");
    }

    private async Task StartClusterAsync(string options)
    {
        _redis = await RedisServer.StartAsync("--cluster-enabled", "yes", "--cluster-announce-ip", "127.0.0.1", "--cluster-port", $"{FreePorts.Take()}");
        await _redis.TellAsync("CLUSTER ADDSLOTSRANGE 0 16383");
        await _redis.WaitForAsync("CLUSTER INFO", "cluster_state:ok");
        await ConnectAsync(options);
    }

    private async Task ConnectAsync(string options)
    {
        _link = await RedisLink.OpenAsync(RedisAddress.Parse(_redis.ConnectionString + options), "throttle/unused");
        _store = new(_link, "throttle", new StoppedTimers());
    }

    private sealed class StoppedTimers : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
    }
}
