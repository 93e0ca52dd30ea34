using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.Cluster.Ownership;

/// <summary>A change of an override reaches a silo after a bucket has followed a later one. The key is idle afterwards.</summary>
public sealed class LateOverrideTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    public enum Home
    {
        Memory,
        Stored,
        Reloaded,
    }

    public static TheoryData<string, Home> Cases
    {
        get
        {
            var cases = new TheoryData<string, Home>();
            foreach (var home in Enum.GetValues<Home>())
            {
                cases.Add("token-bucket", home);
                cases.Add("gcra", home);
            }

            return cases;
        }
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public Task Removal_ThatArrivesAfterALaterPattern_SlowsTheRefill(string algorithm, Home home) =>
        OwnerBench.RunAsync(RuleOf(algorithm, home), async bench =>
        {
            var own = Dated(bench, "1", LimitOf(algorithm, perDay: 100));
            Deliver(bench, own);
            var removed = own with { RemovedAt = NextDate(bench) };
            Deliver(bench, Dated(bench, "*", LimitOf(algorithm, perDay: 20)));
            await bench.AcquireAsync(1_000);

            OverridesOf(bench).Put("api", "1", null, [removed]);

            Assert.Equal(40, await RefillAsync(bench, home));
        });

    [Theory]
    [MemberData(nameof(Cases))]
    public Task Override_ThatArrivesAfterALaterPattern_SpeedsTheRefill(string algorithm, Home home) =>
        OwnerBench.RunAsync(RuleOf(algorithm, home), async bench =>
        {
            var own = Dated(bench, "1", LimitOf(algorithm, perDay: 100));
            Deliver(bench, Dated(bench, "*", LimitOf(algorithm, perDay: 20)));
            await bench.AcquireAsync(1_000);

            Deliver(bench, own);

            Assert.Equal(200, await RefillAsync(bench, home));
        });

    [Theory]
    [MemberData(nameof(Cases))]
    public Task Renewal_ThatArrivesAfterTheOldEnd_HoldsUntilTheNewOne(string algorithm, Home home) =>
        OwnerBench.RunAsync(RuleOf(algorithm, home), async bench =>
        {
            var slow = LimitOf(algorithm, perDay: 2);
            var first = Dated(bench, "1", slow, lasting: 2 * Second);
            Deliver(bench, first);
            var renewed = Dated(bench, "1", slow, lasting: TimeSpan.FromDays(1));
            bench.Time.Advance(2 * Second);
            await bench.AcquireAsync(1_000);

            OverridesOf(bench).Put("api", "1", renewed, [first with { RemovedAt = renewed.SetAt }]);

            Assert.Equal(2 + 10, await RefillAsync(bench, home));
        });

    private static Rule RuleOf(string algorithm, Home home) => LimitBy.TokenBucket("api", 1, "1/d", "user") with
    {
        Limit = LimitOf(algorithm, perDay: 10),
        Durability = home == Home.Memory ? Durability.Memory : Durability.Persisted,
    };

    private static LimiterSpec LimitOf(string algorithm, int perDay) => algorithm == "gcra"
        ? new GcraSpec(new(perDay, TimeSpan.TicksPerDay), 1_000)
        : LimitBy.TokenBucket("api", 1_000, $"{perDay}/d").Limit;

    private static KeyOverrides OverridesOf(OwnerBench bench) => bench.Owner.Context.Silo.Rules.Overrides;

    private static long NextDate(OwnerBench bench)
    {
        bench.Time.Advance(Second);
        return bench.Owner.Now;
    }

    private static DatedOverride Dated(OwnerBench bench, string key, LimiterSpec limit, TimeSpan? lasting = null)
    {
        var date = NextDate(bench);
        return new(new("api", key, limit, EditNote.Program) { Until = Ticks.ToInstant(date) + lasting }, date);
    }

    private static void Deliver(OwnerBench bench, DatedOverride dated) => OverridesOf(bench).Put("api", dated.Value.Key, dated, []);

    /// <summary>Returns the permits that two idle days have brought.</summary>
    private static async Task<long> RefillAsync(OwnerBench bench, Home home)
    {
        if (home == Home.Reloaded)
        {
            bench.Crash();
        }

        bench.Time.Advance(TimeSpan.FromDays(2.001));
        return (await bench.AcquireAsync(0)).Remaining;
    }
}
