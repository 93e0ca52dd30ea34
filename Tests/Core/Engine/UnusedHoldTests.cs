using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Engine;

/// <summary>Holds give their permits back after their instants, while later callers keep their reservations.</summary>
public sealed class UnusedHoldTests
{
    private const long Second = Ticks.PerSecond;
    private static readonly long Start = new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero).UtcTicks;

    private static readonly Dictionary<string, LimiterSpec> TwoASecond = new()
    {
        ["token bucket"] = LimitBy.TokenBucket("any", 2, "2/s").Limit,
        ["bandwidths"] = new TokenBucketSpec([new(2, Rate.Parse("2/s")), new(1000, Rate.Parse("1000/d"))]),
        ["gcra"] = LimitBy.Gcra("any", "2/s", 2).Limit,
        ["leaky bucket"] = LimitBy.LeakyBucket("any", 2, "2/s").Limit,
    };

    private Bucket _bucket = null!;

    public static TheoryData<string, bool> Cases() => Combinations.Of(TwoASecond.Keys, false, true);

    [Theory]
    [MemberData(nameof(Cases))]
    public void Holds_EndedLongAfterTheirInstants_LetNobodyGoBesideTheReservations(string name, bool returnThemselves)
    {
        _bucket = Bucket.Create(TwoASecond[name], Start);
        var holds = Enumerable.Range(0, 20).Select(_ => Hold(1, Start, returnThemselves ? Second : 60 * Second, returnThemselves)).ToList();
        var resumedAt = Start + (4 * Second) + 1;
        var missed = holds.FindAll(hold => hold.At <= resumedAt - Second);

        missed.ForEach(hold => End(hold.Id, resumedAt, returnThemselves));
        var again = missed.ConvertAll(_ => Hold(1, resumedAt, Second, returnThemselves));

        long[] going = [.. holds.Concat(again).Select(hold => hold.At).Where(at => at >= resumedAt).Order()];
        Assert.Equal(18, going.Length);
        for (var first = 0; first < going.Length; first++)
        {
            for (var last = first; last < going.Length; last++)
            {
                Assert.InRange(last - first + 1, 1, 2 + (2 * (going[last] - going[first]) / Second));
            }
        }
    }

    [Theory]
    [InlineData("10000/30d", 3600, false)]
    [InlineData("10000/30d", 3600, true)]
    [InlineData("10000/m", 20, false)]
    [InlineData("10000/m", 20, true)]
    public void Hold_EndedBeforeItsPermitsHaveRefilled_GivesAllOfThemBack(string refill, int seconds, bool returnsItself)
    {
        var limit = LimitBy.TokenBucket("any", 10_000, refill).Limit;
        _bucket = Bucket.Create(limit, Start);
        var hold = Hold(4000, Start, (returnsItself ? seconds : 2 * seconds) * Second, returnsItself);
        _bucket.Acquire(6000, Start);
        _bucket.Acquire(10_000, Start, Ticks.Never);
        var endsAt = Start + (seconds * Second);

        End(hold.Id, endsAt, returnsItself);

        Assert.True(_bucket.Acquire(4000, endsAt).IsAllowed);
        Assert.False(_bucket.Acquire(1, endsAt).IsAllowed);
    }

    private (Guid Id, long At) Hold(long permits, long now, long lifeTicks, bool returnsItself)
    {
        var note = new RequestNote(Guid.NewGuid(), Content: 1, permits, lifeTicks, returnsItself) { IsHold = true };
        var decision = _bucket.Run(new AcquireOnceOp(note, permits, 60 * Second), now).Decision;
        Assert.True(decision.IsAllowed);
        return (note.Id, now + decision.DelayTicks);
    }

    private void End(Guid id, long now, bool returnsItself)
    {
        if (returnsItself)
        {
            _bucket.Run(new PeekOp(0), now);
        }
        else
        {
            _bucket.Run(new SettleOp(id, Units: 0), now);
        }
    }
}
