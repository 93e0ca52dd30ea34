using Microsoft.Data.Sqlite;
using Throttle.Benchmarks.Scenarios;
using Throttle.Core.Buckets;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Storage;
using Throttle.Grains.Upkeep;
using Throttle.Persistence.Redis;
using Throttle.Server.RuleFiles;
using Throttle.Silo.Backups;
using Throttle.Silo.Data;
using Throttle.Tests.Harness.Programs;

namespace Throttle.Benchmarks.Programs;

/// <summary>Writes the records of keys that have each used one permit of today's quota. Requests would take far longer.</summary>
internal static class FilledStore
{
    private const long Quota = 10_000;

    public static void FillFolder(string folder, long keys)
    {
        DataFolder.Open(folder).Dispose();
        DatabaseFiles.In(folder).Use(SqliteOpenMode.ReadWrite, connection =>
        {
            using var begin = new SqliteCommand("PRAGMA journal_mode = OFF; PRAGMA cache_size = -1500000; BEGIN", connection);
            using var insert = new RecordStatement(connection, "INSERT INTO records (key, version, value) VALUES (?1, ?3, ?4)");
            using var end = new SqliteCommand("COMMIT; PRAGMA journal_mode = WAL", connection);
            begin.ExecuteNonQuery();
            var version = 0L;
            foreach (var (name, value) in Records(keys))
            {
                insert.Change(name, expected: null, ++version, value);
            }

            return end.ExecuteNonQuery();
        });
    }

    public static Task FillRedisAsync(RunningServer redis, long keys)
    {
        var store = new OfflineStore(null, RedisAddress.Parse($"127.0.0.1:{redis.RedisPort}"));
        return store.ChangeAsync(FillAsync, mayCreate: true, CancellationToken.None);

        async Task<bool> FillAsync(IRecords records)
        {
            foreach (var some in Records(keys).Chunk(10_000))
            {
                await Task.WhenAll(some.Select(record => records.WriteAsync(record.Name, expected: null, record.Value)));
            }

            return true;
        }
    }

    /// <summary>Takes a permit for a sample of the keys, all at once, and counts the answers that do not show this use.</summary>
    public static async Task<int> CountWrongAsync(RunningServer server, long keys, int sample, long used)
    {
        var wrong = 0;
        var load = ClosedLoop.Redis(server.RedisPort, "THROTTLE.ACQUIRE", "daily", ClosedLoop.Key);
        load.Pipeline = sample / load.Connections;
        load.OnAnswer = (_, answer) => Interlocked.Add(ref wrong, Scaling.RemainingOf(answer) == Quota - used ? 0 : 1);
        await load.RunAsync(Workload.EachStored(keys, step: keys / sample));
        return wrong;
    }

    private static IEnumerable<(RecordName Name, byte[] Value)> Records(long keys)
    {
        var rule = RuleFileReader.Read(TrafficRules.Yaml).Single(rule => rule.Id == "daily");
        var now = TimeProvider.System.GetUtcNow().UtcTicks;
        var bucket = Bucket.Create(rule.Limit, now);
        bucket.Acquire(1, now);
        var record = new BucketRecord
        {
            Limit = LimitWire.From(rule.Limit),
            State = bucket.SaveAhead(0, now).Bytes,
            Use = bucket.SaveLog(0, now),
            RulesVersion = 1,
            WrittenAt = now,
            Writer = long.MaxValue,
            Sequence = 1,
        };

        // Without this mark, a server would first read the whole store for its last write.
        yield return (RecordNames.Clock, RecordChecksum.Seal(RecordNames.Clock, new ClockMark(now).ToBytes()));
        for (var rank = 0L; rank < keys; rank++)
        {
            var name = RecordNames.OfBucket(rule, $"{Workload.KeyOf(rank):D12}");
            yield return (name, OfflineStore.Codec.Write(name, record));
        }
    }
}
