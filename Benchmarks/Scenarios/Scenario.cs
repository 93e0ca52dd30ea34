using Throttle.Benchmarks.Measuring;

namespace Throttle.Benchmarks.Scenarios;

/// <summary>A named measurement.</summary>
/// <param name="Name">The scenario's name on the command line.</param>
/// <param name="Description">A short description for the list of scenarios.</param>
/// <param name="RunAsync">Runs the measurement, and fills the session's tables.</param>
internal sealed record Scenario(string Name, string Description, Func<Session, Task> RunAsync)
{
    /// <summary>Whether the scenario measures speed.</summary>
    public bool MeasuresSpeed { get; init; } = true;

    /// <summary>Whether the scenario measures only once, whatever the number of rounds is.</summary>
    public bool RunsOnce { get; init; }

    /// <summary>All scenarios, in the order in which they run.</summary>
    public static IReadOnlyList<Scenario> All { get; } =
    [
        new("traffic", "Warm, Zipf and new keys on a filled store, on one server and three silos, against Lua on Redis", Traffic.RunAsync),
        new("cold-start", "The first 20 s of three silos, and a restart and a join under load", ColdStarts.RunAsync) { RunsOnce = true },
        new("ten-million", "The start of one server on ten million keys, and a burst of them", LargeFolder.RunAsync) { RunsOnce = true },
        new("many-keys", "Two million keys with a stored quota on one server with 1 GiB", Scaling.FillAsync) { RunsOnce = true },
        new("scaling", "Silos that join and stop under 500,000 live keys", Scaling.RollAsync) { RunsOnce = true },
        new("local", "LocalThrottle against System.Threading.RateLimiting, on 1 to 1,000,000 keys", Local.RunAsync),
        new("parts", "The cost of each part of a local decision: clock, lock, table, arithmetic, counting", Parts.RunAsync),
        new("recent", "A local decision while the throttle remembers recent decisions, against one without", Recent.RunAsync),
        new("limiters", "One decision of each algorithm, without an engine", Limiters.RunAsync),
        new("matching", "Finding a request's rule among 10 and among 10,000", Matching.RunAsync),
        new("growth", "The rate with 1,000 to 10,000,000 keys, and with 10 to 100,000 rules", Growth.RunAsync),
        new("new-keys", "How many keys a silo can meet for the first time, against new grains that do nothing", NewKeys.RunAsync),
        new("memory", "The memory of one bucket, in one process and in a cluster", Memory.RunAsync) { RunsOnce = true },
        new("cluster", "IThrottle on a silo against bare Orleans calls and RedisRateLimiting", Cluster.RunAsync),
        new("redis", "The Redis protocol on a node, a silo and three silos, against Redis and Garnet", Redis.RunAsync),
        new("http", "POST /v1/acquire on a node and on silos, against a constant answer and nginx", Http.RunAsync),
        new("grpc", "Envoy's gRPC service, against /json and an empty method of the same server", Grpc.RunAsync),
        new("endpoint", "The endpoint POST /v1/acquire, written by hand, against a typed one", Endpoint.RunAsync),
        new("overload", "What a server still decides when it is asked for twice as much as it can", Overload.RunAsync),
        new("queues", "Enqueue and delivery in a queue of 10,000 items, against one of 10", QueueDepth.RunAsync),
        new("bullmq", "Persisted enqueue and delivery over 1,000 keys, against BullMQ", QueueSpeed.CompareAsync),
        new("drain", "One key with a receiver of 0.3 s at 25/s and 500/s, beside BullMQ", QueueSpeed.DrainAsync) { RunsOnce = true },
        new("outage", "10,000 items on three silos while their receiver fails, with a kill, a restart and one retry", QueueOutage.RunAsync)
        {
            MeasuresSpeed = false,
            RunsOnce = true,
        },
        new("backlogs", "A server with a heap of 256 MiB that is flooded with work, or starts on 1 GB of it", Backlogs.RunAsync)
        {
            MeasuresSpeed = false,
            RunsOnce = true,
        },
        new("floods", "Floods of keys, ids, holds and leases under a heap of 96 MiB, with and without a store", Floods.RunAsync)
        {
            MeasuresSpeed = false,
            RunsOnce = true,
        },
        new("faults", "What a cluster admits, refuses and loses while machines, networks, storage and clocks fail", Reliability.RunAsync)
        {
            MeasuresSpeed = false,
            RunsOnce = true,
        },
        new("lasting-faults", "How a cluster recovers from a partial fault that stays in place", Reliability.RunLastingAsync)
        {
            MeasuresSpeed = false,
            RunsOnce = true,
        },
        new("kills", "What a server that keeps its data in a folder grants, loses and repeats when it is killed; --rounds is the number of kills", Kills.RunAsync) { MeasuresSpeed = false },
        new("deployments", "Innocent and greedy clients during restarts and kills, on each store", Deployments.RunAsync)
        {
            MeasuresSpeed = false,
            RunsOnce = true,
        },
        new("snapshot", "The time of a stop and a start, without buckets in memory and with a million", Deployments.MeasureSnapshotAsync)
        {
            MeasuresSpeed = false,
            RunsOnce = true,
        },
        new("backups", "Time and memory of export and import, with 100,000 and 1,000,000 buckets", Backups.RunAsync)
        {
            MeasuresSpeed = false,
            RunsOnce = true,
        },
        new("restarts", "The size of a store over ten restarts, with keys that never return", Restarts.RunAsync)
        {
            MeasuresSpeed = false,
            RunsOnce = true,
        },
        new("changed-calls", "What a server does with a million changed gRPC messages and as many changed frames", ChangedCallsRun.RunAsync)
        {
            MeasuresSpeed = false,
            RunsOnce = true,
        },
    ];
}
