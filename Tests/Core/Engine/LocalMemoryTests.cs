using Throttle.Core;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Engine;

public class LocalMemoryTests : MemoryContract
{
    private readonly VirtualTimeProvider _time = new(new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero));

    protected override IThrottle Limiter => Local;

    protected override long UsedBytes => Local.Buckets.Memory.Used;

    private LocalThrottle Local { get; set; } = null!;

    [Fact]
    public async Task Memory_AfterExpiryResetEditAndPurge_FollowsAtOnce()
    {
        await using var engine = await StartAsync([LimitBy.FixedWindow("api", 100, "1d", "user")]);
        foreach (var (user, minutes) in new[] { ("ann", 5), ("ann", 60), ("bob", 60), ("eve", 60) })
        {
            await Local.AcquireAsync(new([("user", user)]) { Id = new($"{minutes}") { Lifetime = TimeSpan.FromMinutes(minutes) } });
        }

        var withFour = UsedBytes;
        _time.Advance(TimeSpan.FromMinutes(5));
        var withThree = UsedBytes;
        Assert.Equal(320, withFour - withThree);
        await Local.ResetAsync("api", "bob");
        Assert.Equal(withThree / 3 * 2, UsedBytes);
        await Local.Rules.ReplaceAsync([Adapt(LimitBy.SlidingLog("api", 100, "1d", "user"))]);
        Assert.InRange(UsedBytes, withThree / 3 * 2, withThree);
        await Local.Rules.PurgeAsync("api");
        Assert.Equal(0, UsedBytes);
    }

    [Fact]
    public async Task MaxBuckets_SetByTheUser_HoldsWhateverTheMemory()
    {
        var rule = Adapt(LimitBy.FixedWindow("api", 100, "1d", "user"));
        await using var throttle = new LocalThrottle([rule], new() { TimeProvider = _time, MemoryBytes = 1_000, MaxBuckets = 500 });

        for (var user = 0; user < 600; user++)
        {
            await throttle.AcquireAsync([("user", $"{user}")]);
        }

        Assert.Equal((500, 500), (throttle.BucketCount, throttle.Buckets.Max));
    }

    protected override Task<IAsyncDisposable> StartAsync(Rule[] rules)
    {
        Local = new(Array.ConvertAll(rules, Adapt), new() { TimeProvider = _time, MemoryBytes = MemoryBytes });
        return Task.FromResult<IAsyncDisposable>(Local);
    }

    protected override void Advance(TimeSpan time) => _time.Advance(time);

    protected virtual Rule Adapt(Rule rule) => rule;

    public sealed class WithPlans : LocalMemoryTests
    {
        protected override Rule Adapt(Rule rule) => rule with { Plans = new("plan", [new("gold", rule.Limit)]) };
    }
}
