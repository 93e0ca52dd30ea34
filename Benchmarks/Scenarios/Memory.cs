using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Benchmarks.Grains;
using Throttle.Benchmarks.Measuring;
using Throttle.Benchmarks.Programs;
using Throttle.Grains.Interfaces;
using Throttle.Tests.Harness;
using Throttle.Tests.Harness.Memory;
using Throttle.Tests.Harness.Programs;

namespace Throttle.Benchmarks.Scenarios;

/// <summary>
/// Measures the managed memory of one more bucket, in bytes. In a cluster the figure includes the text of the key, in one process it does
/// not.
/// </summary>
internal static class Memory
{
    /// <summary>The command that measures one kind of bucket in a process of its own.</summary>
    public const string Command = "memory-of";

    private const string Ours = "LocalThrottle";
    private const string Theirs = "PartitionedRateLimiter";
    private const string Grain = "TokenBucketGrain";
    private const string Persisted = "TokenBucketGrain-persisted";
    private const string EmptyGrain = "empty-grain";

    public static async Task RunAsync(Session session)
    {
        var table = session.AddTable("Buckets", "Kept by", "Bytes each", "Beside it", "Bytes each", "Ratio");
        foreach (var (count, ours, theirs) in ((int, string, string)[])
            [(10_000, Ours, Theirs), (1_000_000, Ours, Theirs), (10_000_000, Ours, Theirs), (100_000, Grain, EmptyGrain), (100_000, Persisted, EmptyGrain)])
        {
            session.Progress(FormattableString.Invariant($"{count:N0} buckets"));
            var (own, other) = (await MeasureAsync(ours, count), await MeasureAsync(theirs, count));
            table.Rows.Add([
                FormattableString.Invariant($"{count:N0}"),
                ours, FormattableString.Invariant($"{own:N0}"),
                theirs, FormattableString.Invariant($"{other:N0}"),
                FormattableString.Invariant($"{own / other:N2}×"),
            ]);
        }

        var rare = session.AddTable("Bytes for a rare key, with `--data`", "By default", "With `--long-tail`");
        foreach (var (name, what) in ((string, string)[])[("kept by a sleeping token bucket", KeyCosts.Row), ("allocated by a first API request", KeyCosts.FirstRequest)])
        {
            var byDefault = await HarnessCommand.CountKeyCostAsync(what, 200_000);
            var withLongTail = await HarnessCommand.CountKeyCostAsync(what + KeyCosts.WithLongTail, 200_000);
            rare.Rows.Add([name, $"{byDefault:N0}", $"{withLongTail:N0}"]);
        }
    }

    /// <summary>Creates this many buckets, and prints the bytes that each one takes.</summary>
    public static async Task PrintAsync(string what, int count)
    {
        var bytes = what switch
        {
            Ours => KeepLocal(count, Local.Ours(), (throttle, key) => Local.Take(throttle, key)),
            Theirs => KeepLocal(count, Local.TheirMany(), (limiter, key) => Local.Take(limiter, key)),
            Grain => await ActivateAsync(count, (grains, key) => grains.GetGrain<ITokenBucketGrain>(key).AcquireAsync().AsTask()),
            Persisted => await ActivateAsync(
                count, (grains, key) => grains.GetGrain<ITokenBucketGrain>(key).AcquireAsync().AsTask(), BenchmarkCluster.PersistedRuleId, ForgetfulStorage.AddTo),
            EmptyGrain => await ActivateAsync(count, (grains, key) => grains.GetGrain<IEmptyGrain>(key).DoAsync().AsTask()),
            _ => throw new ArgumentException(
                $"'{what}' is unknown; use {Ours}, {Theirs}, {Grain}, {Persisted} or {EmptyGrain}.", nameof(what)),
        };
        Console.WriteLine((bytes / (double)count).ToString(CultureInfo.InvariantCulture));
    }

    private static Task<double> MeasureAsync(string what, int count) => OwnProcess.MeasureAsync(Command, what, ServerProcess.Text(count));

    private static long KeepLocal<TLimiter>(int count, TLimiter limiter, Func<TLimiter, string, bool> take)
    {
        var keys = Loops.Keys(count);
        var before = KeyCosts.Heap();
        Array.ForEach(keys, key => Loops.Must(take(limiter, key)));
        var bytes = KeyCosts.Heap() - before;
        GC.KeepAlive(limiter);
        GC.KeepAlive(keys);
        return bytes;
    }

    private static async Task<long> ActivateAsync(
        int count, Func<IGrainFactory, string, Task> callAsync, string rule = BenchmarkCluster.RuleId, Action<ISiloBuilder>? storage = null)
    {
        const int First = 1_000;
        await using var cluster = await BenchmarkCluster.StartAsync(storage);
        var grains = cluster.Silo.GetRequiredService<IGrainFactory>();
        var keys = Array.ConvertAll(Loops.Keys(First + count), key => BucketGrainKey.Of(rule, key));
        var before = 0L;
        foreach (var some in keys.Chunk(First))
        {
            await Task.WhenAll(some.Select(key => callAsync(grains, key)));
            before = before == 0 ? KeyCosts.Heap() : before;
        }

        return KeyCosts.Heap() - before;
    }
}
