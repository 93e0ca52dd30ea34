using System.Net;
using Microsoft.Extensions.Logging;
using StackExchange.Redis;
using Throttle.Client.Rules;
using Throttle.Core;
using Throttle.Grains.Membership;
using Throttle.Persistence.Redis;

namespace Throttle.Replicas;

/// <summary>Runs one private silo after the other, until the application stops.</summary>
internal sealed partial class SiloKeeper(Replica replica, RedisSource source, ThrottleRedisOptions options, ReplicaIds ids, ILogger log)
{
    // The table of a silo that still belongs to its cluster is repaired within one round.
    private const int MostRoundsUnlisted = 3;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    // Building a silo takes seconds of processor time.
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(30);

    // Calls that are under way end before the services of a replaced silo do.
    private static readonly TimeSpan LastCalls = TimeSpan.FromSeconds(2);

    private readonly ReplicaKeys _keys = new(ids);
    private ClusterRules? _earlierRules;
    private int _failedStarts;

    /// <param name="stopping">Cancelled when the host begins to stop. No silo joins afterwards.</param>
    /// <param name="stopped">Cancelled when the application needs no limits any more.</param>
    public async Task RunAsync(CancellationToken stopping, CancellationToken stopped)
    {
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                await AttemptAsync(stopping, stopped).ConfigureAwait(false);
                continue;
            }
            catch (Exception e) when (!stopping.IsCancellationRequested)
            {
                var isOfRedis = e is RedisException || (e is IOException and not (FileNotFoundException or FileLoadException));
                replica.Report(isOfRedis ? ReplicaProblem.OfRedis(e.Message) : ReplicaProblem.OfJoin(e.GetBaseException().Message));
            }

            var pause = Pause * Math.Pow(2, Math.Min(_failedStarts, 10));
            await Task.Delay(pause < LongestPause ? pause : LongestPause, TimeProvider.System, stopping).ConfigureAwait(false);
        }
    }

    private async Task AttemptAsync(CancellationToken stopping, CancellationToken stopped)
    {
        // The application's function may block while it connects.
        var creating = Task.Run(() => source.CreateLink(replica.Application, ids.Service), stopping);
        await using var redis = await creating.WaitAsync(stopping).ConfigureAwait(false);
        var setup = await PrepareAsync(redis, stopping).WaitAsync(stopping).ConfigureAwait(false);
        _failedStarts++;
        try
        {
            var end = new SiloEnd();
            await using var silo = new PrivateSilo(setup.Build(end, _earlierRules), end);
            _earlierRules = silo.Rules;
            await silo.StartAsync(replica.Rules, stopping).ConfigureAwait(false);
            _failedStarts = 0;
            await ServeAsync(silo, setup, stopping, stopped).ConfigureAwait(false);
        }
        finally
        {
            if (!stopping.IsCancellationRequested)
            {
                replica.RenewInstruments();
            }
        }
    }

    /// <summary>Waits until this replica reaches all members.</summary>
    private async Task<PrivateSiloSetup> PrepareAsync(LazyRedisLink redis, CancellationToken stopping)
    {
        var link = await redis.GetAsync().ConfigureAwait(false);
        var table = new RedisMembers(redis.GetAsync, ids.Service);
        for (var trustsClocks = _failedStarts == 0; ; trustsClocks = false)
        {
            var certificate = await _keys.AgreeOnCertificateAsync(link).ConfigureAwait(false);
            var reachability = new Reachability(table, ids.Cluster, certificate);
            var unreachable = await reachability.FindUnreachableAsync(trustsClocks, stopping).ConfigureAwait(false);
            var endpoint = await ReplicaEndpoint.FindAsync(options, redis.Address, stopping).ConfigureAwait(false);
            if (unreachable.Count == 0)
            {
                return new(replica, options, ids, endpoint, redis, certificate);
            }

            await _keys.ComplainAsync(link, $"{endpoint.Advertised.Address}").ConfigureAwait(false);
            replica.Report(ReplicaProblem.OfPeers(string.Join(", ", unreachable)));
        }
    }

    private async Task ServeAsync(PrivateSilo silo, PrivateSiloSetup setup, CancellationToken stopping, CancellationToken stopped)
    {
        var joined = new JoinedSilo(silo.Services);
        replica.Join(joined);
        LogJoined(log, ids.Cluster, setup.Redis.Address, setup.Endpoint.Advertised);
        try
        {
            await WatchAsync(silo, joined, setup.Redis, stopping).ConfigureAwait(false);
            if (silo.End.Due.IsCompleted)
            {
                LogReplaced(log, silo.End.Fatal ?? "The silo of this replica does worse than the others");
                replica.Leave(rejoins: !stopping.IsCancellationRequested);
                await silo.StopAsync().ConfigureAwait(false);
                await Task.Delay(LastCalls, TimeProvider.System, stopped).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                return;
            }

            await silo.End.Due.WaitAsync(stopped).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        finally
        {
            // Running deliveries keep their limits while the silo stops.
            await silo.StopAsync().ConfigureAwait(false);
            replica.Leave(rejoins: false);
        }
    }

    /// <summary>Returns when the silo must be replaced, or the host begins to stop.</summary>
    private async Task WatchAsync(PrivateSilo silo, JoinedSilo joined, LazyRedisLink redis, CancellationToken stopping)
    {
        var reading = Task.CompletedTask;
        var roundsUnlisted = 0;
        while (!silo.End.Due.IsCompleted && !stopping.IsCancellationRequested)
        {
            // A silent Redis must not delay the end of a dead silo.
            reading = reading.IsCompleted ? ReadKeysAsync(joined, redis) : reading;
            roundsUnlisted = silo.IsUnlisted ? roundsUnlisted + 1 : 0;
            if (roundsUnlisted >= MostRoundsUnlisted)
            {
                silo.End.OnFatalException(context: "the other replicas have formed a cluster without it");
            }

            await silo.End.Due.WaitAsync(ServerRows.SignInterval, TimeProvider.System, stopping)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task ReadKeysAsync(JoinedSilo joined, LazyRedisLink redis)
    {
        try
        {
            var link = await redis.GetAsync().ConfigureAwait(false);
            await _keys.AgreeOnCertificateAsync(link).ConfigureAwait(false);
            var stranded = await _keys.FindComplaintAsync(link).ConfigureAwait(false);
            if (stranded is not null && joined.PeerWarning is null)
            {
                LogStranded(log, ShownText.Of(stranded), ReplicaProblem.UnreachableAdvice);
            }

            joined.PeerWarning = stranded is null ? null : $"A replica cannot reach the others, and counts alone. {ReplicaProblem.UnreachableAdvice}";
        }
        catch (IOException)
        {
            // The silo reports an outage of Redis itself.
        }
    }

    [LoggerMessage(10, LogLevel.Information, "This replica shares its limits in the cluster '{Cluster}', through {Redis}. It listens on {Endpoint}")]
    private static partial void LogJoined(ILogger log, string cluster, RedisAddress redis, IPEndPoint endpoint);

    [LoggerMessage(11, LogLevel.Warning, "{Reason}. It joins them again, and counts short limits alone until then")]
    private static partial void LogReplaced(ILogger log, string reason);

    [LoggerMessage(12, LogLevel.Error, "The replica at {Address} cannot reach the others, and counts alone. {Advice}")]
    private static partial void LogStranded(ILogger log, string address, string advice);
}
