using Throttle.Core.Budgets;

namespace Throttle.Tests.Core.Engine;

public sealed class MemoryShareTests
{
    private readonly BucketMemory _memory = new(40_000_000, countsKeys: true);

    [Fact]
    public void Share_AfterTenFloodsOfOtherRules_StillHasRoom()
    {
        for (var rule = 0; rule < 10; rule++)
        {
            FloodWithKeys();
        }

        var quiet = new MemoryShare(_memory);

        Assert.True(quiet.HasRoomForKey);
        Assert.True(quiet.MayGrow(0));
        Assert.InRange(_memory.Used, 0, _memory.Max / 8 * 9);
    }

    [Fact]
    public void SmallBucket_BesideLargeOnesAndAFloodOfAnotherRule_MayGrow()
    {
        var share = new MemoryShare(_memory);
        for (var bucket = 0; bucket < 250; bucket++)
        {
            share.Resize(0, 100_000);
        }

        FloodWithKeys();

        Assert.False(share.MayGrow(100_000));
        Assert.True(share.MayGrow(1_000));
    }

    private void FloodWithKeys()
    {
        var share = new MemoryShare(_memory);
        for (var key = 0; key < 100_000 && share.HasRoomForKey; key++)
        {
            share.AddKeys(1_000);
        }
    }
}
