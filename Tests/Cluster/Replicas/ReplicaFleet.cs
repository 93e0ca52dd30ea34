using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;

namespace Throttle.Tests.Cluster.Replicas;

/// <summary>The replicas of one application behind a load balancer, which sends each of them requests as soon as it listens.</summary>
internal sealed class ReplicaFleet(RedisServer redis, string application) : IAsyncDisposable
{
    private const int ProbeLimit = 4;

    private readonly ConcurrentQueue<ReplicaProcess> _all = [];
    private readonly ConcurrentDictionary<Task, ReplicaProcess> _calls = [];
    private ImmutableList<ReplicaProcess> _serving = [];
    private uint _turn;
    private int _probes;

    public IReadOnlyList<ReplicaProcess> Serving => _serving;

    public IReadOnlyCollection<ReplicaProcess> All => _all;

    public string Printed => string.Join("\n---\n", _all.Select(replica => replica.Process.Printed));

    public async Task<ReplicaProcess> StartAsync(int release)
    {
        var replica = await ReplicaProcess.StartAsync(application, release, redis);
        _all.Enqueue(replica);
        Admit(replica);
        return replica;
    }

    public Task StartThreeAsync(int release) => Task.WhenAll(StartAsync(release), StartAsync(release), StartAsync(release));

    public void Admit(ReplicaProcess replica) => ImmutableInterlocked.Update(ref _serving, serving => serving.Add(replica));

    public void Withdraw(ReplicaProcess replica) => ImmutableInterlocked.Update(ref _serving, serving => serving.Remove(replica));

    public async Task StopAsync(ReplicaProcess replica)
    {
        Withdraw(replica);
        await Eventually.IsTrueAsync(() => !_calls.Values.Contains(replica), "the replica has answered its requests");
        replica.IsEnded = true;
        replica.Process.Terminate();
        Assert.Equal(0, await replica.Process.WaitForExitAsync());
    }

    public Task KillAsync(ReplicaProcess replica)
    {
        Withdraw(replica);
        replica.IsEnded = true;
        return replica.Process.KillAsync();
    }

    /// <summary>Sends a request to the next replica that has the endpoint.</summary>
    /// <returns>Null if there is none, or if a scene has ended it meanwhile.</returns>
    public async Task<HttpStatusCode?> CallAsync(string path, int leastRelease = 1)
    {
        var able = _serving.FindAll(replica => replica.Release >= leastRelease);
        if (able.Count == 0)
        {
            return null;
        }

        var replica = able[(int)(Interlocked.Increment(ref _turn) % able.Count)];
        var call = replica.CallAsync(path);
        _calls[call] = replica;
        try
        {
            return await call;
        }
        catch (HttpRequestException) when (replica.IsEnded)
        {
            return null;
        }
        finally
        {
            _calls.TryRemove(call, out _);
        }
    }

    /// <summary>Waits until a new client gets exactly one limit from all replicas together.</summary>
    public Task ShareAsync() => Eventually.IsTrueAsync(
        async () =>
        {
            var states = await Task.WhenAll(_serving.Select(replica => replica.ReadAsync("left/probe?user=nobody")));
            return !states.Contains("unknown") && await CountProbesAsync() == ProbeLimit;
        },
        "the replicas share a limit");

    public Task ExpectLimitAsync(string rule, int? limit) => Eventually.IsTrueAsync(
        async () =>
        {
            var states = await Task.WhenAll(_serving.Select(replica => replica.ReadAsync($"left/{rule}?user=nobody")));
            return states.All(state => state == (limit is null ? "unknown" : $"{limit} of {limit}"));
        },
        $"every replica has the limit {limit} for {rule}");

    /// <summary>Returns how many requests of a new client pass, of more than one limit to each replica.</summary>
    public async Task<int> CountProbesAsync()
    {
        var user = $"probe-{Interlocked.Increment(ref _probes)}";
        var passed = 0;
        foreach (var replica in Enumerable.Repeat(_serving, ProbeLimit + 1).SelectMany(serving => serving))
        {
            passed += await replica.CallAsync($"probe?user={user}") == HttpStatusCode.OK ? 1 : 0;
        }

        return passed;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var replica in _all)
        {
            replica.IsEnded = true;
            await replica.DisposeAsync();
        }
    }
}
