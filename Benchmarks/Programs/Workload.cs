using Throttle.Tests.Harness.Programs;

namespace Throttle.Benchmarks.Programs;

/// <summary>A kind of traffic.</summary>
/// <param name="Name">Its name in the tables.</param>
/// <param name="Kind">Chooses among the <see cref="TrafficRules"/>.</param>
/// <param name="RankOf">Returns the rank of the key for a request's number. A filled store has the lowest ranks.</param>
/// <param name="Pipeline">The requests that a connection sends at once.</param>
internal sealed record Workload(string Name, string Kind, Func<long, long> RankOf, int Pipeline = 16)
{
    public const string Api = "api";

    private const long ZipfKeys = 10_000_000;
    private const double GoldenRatio = 0.6180339887498949;

    public static Workload Warm { get; } = new("API, warm", Api, number => number * 7919 % 10_000);

    /// <summary>The key of rank r comes with a probability that is proportional to 1/r.</summary>
    public static Workload Zipf { get; } = new("API, Zipf", Api, number => (long)Math.Pow(ZipfKeys, number * GoldenRatio % 1));

    public static Workload NewKeys { get; } = new("API, new keys", Api, number => ZipfKeys + number);

    public static Workload NewInMemory { get; } = NewKeys with { Name = "one rule in memory, new keys", Kind = "one" };

    /// <summary>Scatters the keys. In order, they would always append to the index of the store.</summary>
    public static long KeyOf(long rank) => (long)((Int128)(rank + 1) * 618_033_988_749 % 1_000_000_000_000);

    /// <summary>Returns the keys of a filled store, or a sample of them, one with each call.</summary>
    public static Func<long?> EachStored(long keys, long step = 1)
    {
        var next = ClosedLoop.Each(keys, step);
        return () => next() is { } rank ? KeyOf(rank) : null;
    }

    public Workload WithoutPipeline() => this with { Name = $"{Name}, no pipeline", Pipeline = 1 };
}
