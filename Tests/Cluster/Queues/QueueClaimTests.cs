using Microsoft.Extensions.Logging.Abstractions;
using Throttle.Core.Time;
using Throttle.Grains.Queues;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Queues;

public sealed class QueueClaimTests
{
    private readonly VirtualTimeProvider _time = new(DateTimeOffset.UnixEpoch);
    private readonly TestStorage _storage = new();
    private readonly QueueClaim _blue;
    private readonly QueueClaim _green;

    public QueueClaimTests()
    {
        _blue = Create("blue");
        _green = Create("green");
    }

    [Fact]
    public async Task Holder_ThatRuns_KeepsTheQueues_AndIsNamed()
    {
        await _blue.RequireAsync();

        await PassAsync(QueueClaim.TakeoverTime * 10, _green, Create("green"), _blue, Create("blue"));

        Assert.Equal((true, false), (await HoldsAsync(_blue), await HoldsAsync(_green)));
        Assert.StartsWith("The cluster 'blue' drains", _green.Warning, StringComparison.Ordinal);
        Assert.Null(_blue.Warning);
    }

    [Fact]
    public async Task Holder_WithoutAChallenger_WritesOnce()
    {
        await PassAsync(QueueClaim.TakeoverTime * 10, _blue, Create("blue"));

        Assert.Equal(1, _storage.WritesOf(Assert.Single(_storage.Grains)));
    }

    [Fact]
    public async Task Holder_ThatIsSilent_LosesTheQueues_ButNeverSharesThem()
    {
        await _blue.RequireAsync();
        await PassAsync(QueueClaim.TakeoverTime + QueueClaim.Interval, _green);
        Assert.True(_green.IsElsewhere);

        await PassAsync(QueueClaim.Interval, _green);

        Assert.Equal((true, false), (await HoldsAsync(_green), await HoldsAsync(_blue)));
    }

    [Fact]
    public async Task Holder_ThatHasStopped_IsReplacedAtOnce()
    {
        var takeovers = 0;
        _green.TakenOver += () => takeovers++;
        await _blue.RequireAsync();
        await _green.LookAsync();

        await _blue.ReleaseAsync();

        Assert.True(await HoldsAsync(_green));
        Assert.Equal(1, takeovers);
    }

    [Fact]
    public async Task Outage_OfTheStore_DoesNotCountAsSilence()
    {
        await _blue.RequireAsync();
        await PassAsync(QueueClaim.Interval * 2, _green);
        _storage.Break((_, _) => StorageFault.FailsBefore);
        _time.Advance(QueueClaim.TakeoverTime * 2);
        Assert.False(await HoldsAsync(_blue));
        _storage.Break(null);

        Assert.Equal((false, true), (await HoldsAsync(_green), await HoldsAsync(_blue)));
    }

    private static async Task<bool> HoldsAsync(QueueClaim claim) => await Record.ExceptionAsync(() => claim.RequireAsync().AsTask()) is null;

    private QueueClaim Create(string cluster) => new(_storage, cluster, _time, NullLogger.Instance);

    private async Task PassAsync(TimeSpan duration, params QueueClaim[] looking)
    {
        for (var passed = TimeSpan.Zero; passed < duration; passed += QueueClaim.Interval)
        {
            _time.Advance(QueueClaim.Interval);
            foreach (var claim in looking)
            {
                await claim.LookAsync();
            }
        }
    }
}
