using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Ownership;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Lifetime;

[Trait("Category", "Exhaustive")]
public class ClusterMemoryTests : MemoryContract
{
    protected override IThrottle Limiter => Running.ThrottleOf(Running.Silos[0]);

    protected override long UsedBytes => Room.Memory.Used;

    protected virtual bool HasLongTail => false;

    private ThrottleCluster Running { get; set; } = null!;

    private BucketRoom Room => Running.Silos[0].Owned().Room;

    [Fact]
    public async Task Acquire_StoreHasMoreHoldsThanFit_ReadsEachBalanceWithinTheMemory()
    {
        await using var engine = await StartAsync([new() { Id = "balance", Key = ["user"], Limit = new CreditsSpec(1_000, 1_000) }]);
        for (var user = 0; user < 12; user++)
        {
            for (var id = 0; id < 130; id++)
            {
                await Limiter.AcquireAsync(new([("user", $"{user}")]) { Id = new($"{id}") { IsHold = true } });
            }

            await Running.AdvanceAsync(CrowdedCluster.IdleTime);
            await Running.SweepUntilAsync();
        }

        for (var call = 0; call < 36; call++)
        {
            Assert.Equal(869 - (call % 3), await Running.TakeAsync($"{call / 3}"));
            Assert.InRange(UsedBytes, 0, MemoryBytes);
        }
    }

    protected override async Task<IAsyncDisposable> StartAsync(Rule[] rules)
    {
        Running = await CrowdedCluster.StartAsync(1, rules, options =>
        {
            options.MemoryBytes = MemoryBytes;
            options.AreRowsLight = true;
            options.LongTail = HasLongTail;
        });
        return Running;
    }

    protected override void Advance(TimeSpan time) => Running.Time.Advance(time);

    protected override Task KeepUpAsync() => Eventually.IsTrueAsync(() => Room.Count - Room.Asleep <= 10, "rare keys have fallen asleep");

    public sealed class WithLongTail : ClusterMemoryTests
    {
        protected override bool HasLongTail => true;
    }
}
