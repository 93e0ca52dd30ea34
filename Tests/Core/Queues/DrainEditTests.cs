using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Queues;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Queues;

/// <summary>A backlog goes at the drain that its rule has now.</summary>
public sealed class DrainEditTests
{
    private const long Start = 638_712_345_678_901_237;
    private const long Second = Ticks.PerSecond;

    private WorkQueue _queue = null!;
    private BucketWorkSlots _slots = null!;
    private long _now = Start;

    public static TheoryData<OnChange, bool> Edits
    {
        get
        {
            var edits = new TheoryData<OnChange, bool>();
            foreach (var onChange in Enum.GetValues<OnChange>().Distinct())
            {
                edits.Add(onChange, false);
                edits.Add(onChange, true);
            }

            return edits;
        }
    }

    [Theory]
    [MemberData(nameof(Edits))]
    public void Edit_ToASlowerDrain_SlowsTheBacklogAndKeepsItGoing(OnChange onChange, bool isRestored)
    {
        Fill("10/s", 150);
        Assert.Equal(11, CountDeliveries(Second));

        Edit("1/m", onChange, isRestored);

        Assert.InRange(CountDeliveries(10 * Second), 0, 1);
        Assert.Equal(10, CountDeliveries(600 * Second));
    }

    [Theory]
    [MemberData(nameof(Edits))]
    public void Edit_ToAFasterDrain_SpeedsTheBacklogUp(OnChange onChange, bool isRestored)
    {
        Fill("1/m", 150);
        Assert.Equal(1, CountDeliveries(Second));

        Edit("10/s", onChange, isRestored);

        Assert.InRange(CountDeliveries(10 * Second), 100, 101);
    }

    [Fact]
    public void Edit_WhileACallerWaits_KeepsItsInstantAndItsPermit()
    {
        Fill("1/s", 3);
        var waiter = _slots.Bucket.Wait(1, _now, Ticks.PerDay);
        Assert.Equal(1, CountDeliveries(0));

        Edit("1/m", OnChange.CarryOver, isRestored: false);

        Assert.Equal(0, CountDeliveries((120 * Second) - 1));
        Assert.Equal(1, CountDeliveries(1));
        Assert.Equal(Start + (3 * Second), waiter.DueAt);
    }

    [Theory]
    [InlineData("5/s")]
    [InlineData("1/s")]
    public void Edit_AndBackWhileTheRuleIsOff_KeepsOneSchedule(string between)
    {
        Fill("3/s", 12);
        Edit(between, OnChange.CarryOver, isRestored: false);
        _now += 7 * Second / 10;
        Edit("3/s", OnChange.CarryOver, isRestored: false);

        var counts = Enumerable.Range(0, 12).Select(_ => CountDeliveries((Second / 3) - 1)).ToArray();

        Assert.All(counts, count => Assert.InRange(count, 0, 1));
        Assert.InRange(counts.Sum(), 11, 12);
    }

    [Fact]
    public void Edit_AfterTheSlotsHaveLapsed_KeepsThePermitsOfWaitingCallers()
    {
        Fill("1/s", 20);
        _now += 60 * Second;
        for (var i = 0; i < 5; i++)
        {
            _slots.Bucket.Wait(1, _now, Ticks.PerDay);
        }

        Edit("1/2s", OnChange.CarryOver, isRestored: false);

        Assert.Equal(0, CountDeliveries((10 * Second) - 1));
        Assert.Equal(1, CountDeliveries(1));
    }

    [Fact]
    public void Reset_OfTheBucket_DoesNotStartASecondSchedule()
    {
        Fill("1/s", 100);
        CountDeliveries(Second / 2);

        _slots.Bucket.Run(new ResetOp(), _now);
        for (var i = 0; i < 100; i++)
        {
            _queue.Enqueue(new($"more-{i}", default), _slots, _now);
        }

        Assert.Equal(11, CountDeliveries(10 * Second));
    }

    [Theory]
    [InlineData("1/s", 1)]
    [InlineData("3/s", 1)]
    [InlineData("1/s", 2)]
    [InlineData("3/s", 2)]
    public void Bucket_ThatMissesTheLastSlots_GrantsNoneTwiceAndDelaysNothing(string drain, int missed)
    {
        Fill(drain, 10);
        var stored = _slots.Bucket.Copy();
        for (var i = 0; i < missed + 5; i++)
        {
            _slots.Bucket = i == missed ? stored : _slots.Bucket;
            Assert.True(_queue.Enqueue(new($"more-{i}", default), _slots, _now).IsAccepted);
        }

        int[] counts = [CountDeliveries(0), .. Enumerable.Range(1, missed + 14).Select(_ => CountDeliveries(Spec(drain).IntervalTicks))];

        Assert.All(counts, count => Assert.Equal(1, count));
    }

    private static QueueSpec Spec(string drain) => new(1_000, Rate.Parse(drain));

    private void Fill(string drain, int count)
    {
        (_queue, _slots) = (new(Spec(drain)), new(Spec(drain), Start));
        Assert.All(Enumerable.Range(0, count), i => Assert.True(_queue.Enqueue(new($"{i}", default), _slots, Start).IsAccepted));
    }

    private void Edit(string drain, OnChange onChange, bool isRestored)
    {
        _slots.Bucket = (isRestored ? _slots.Bucket.Copy() : _slots.Bucket).ChangeTo(Spec(drain), onChange, _now);
        _queue = isRestored ? WorkQueue.Restore(Spec(drain), _queue.Save(), keepsSlots: true) : _queue;
        _queue.Change(Spec(drain));
    }

    private int CountDeliveries(long ticks)
    {
        var (count, end) = (0, _now + ticks);
        for (; _now <= end; _now = _queue.WakeAt)
        {
            for (; _queue.Next(_slots, _now) is not null; count++)
            {
                _queue.End(WorkResult.Done, 1, 1, _now);
            }
        }

        _now = end;
        return count;
    }
}
