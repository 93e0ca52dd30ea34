using Throttle.Server.Webhooks;

namespace Throttle.Tests.Server.Webhooks;

public sealed class DeliveryRoomTests
{
    [Theory]
    [InlineData(null, null, 1, 32)]
    [InlineData(null, null, 200, 232)]
    [InlineData(null, null, 1_000, 1_032)]
    [InlineData(null, 32, 200, 28)]
    [InlineData(null, 7, 200, 7)]
    [InlineData(null, 8, 200, 7)]
    [InlineData(null, 1_000, 1, 256)]
    [InlineData(256, null, 1_000, 224)]
    public void Enter_OneRule_GetsItsShareAtOnce(int? total, int? perTarget, int concurrency, int places) =>
        Assert.Equal(places, Fill(RoomOf(total, perTarget), "a", concurrency).Count);

    [Theory]
    [InlineData(null, null, 1, 36)]
    [InlineData(null, null, 200, 236)]
    [InlineData(null, 32, 200, 32)]
    [InlineData(32, null, 200, 32)]
    public void Enter_BesideASlowRule_GetsHalfOfTheReserve(int? total, int? perTarget, int concurrency, int active)
    {
        var room = RoomOf(total, perTarget);
        Fill(room, "slow", concurrency);

        Assert.Equal(2, Fill(room, "b").Count);
        Assert.Equal(2, Fill(room, "c").Count);
        Assert.Empty(Fill(room, "d"));
        Assert.Equal(active, room.Active);
    }

    [Fact]
    public void Enter_ManyRulesWithConcurrency_GetTheirOwnPlacesUpToTheLargestBound()
    {
        var room = RoomOf(null, null);

        var places = Enumerable.Range(0, 11).Select(rule => Fill(room, $"{rule}", 1_000).Count).ToList();

        Assert.Equal([1_032, .. Enumerable.Repeat(1_000, 8), 968, 0], places);
    }

    [Fact]
    public async Task Leave_TwoRulesWait_AdmitsTheOneWithFewerDeliveries()
    {
        var room = RoomOf(null, 4);
        var slow = Fill(room, "slow");
        var later = room.EnterAsync("other", "host", 1, CancellationToken.None).AsTask();

        (await slow[0])!.Dispose();

        await later.WaitAsync(Patience.OfTest);
        Assert.Equal((4, 1), (room.Active, room.Waiting));
    }

    [Fact]
    public async Task Enter_ConcurrencyWasRaised_AdmitsTheWaiters()
    {
        var room = RoomOf(null, null);
        Fill(room, "a");

        await room.EnterAsync("a", "host", 2, CancellationToken.None).AsTask().WaitAsync(Patience.OfTest);

        Assert.Equal((34, 0), (room.Active, room.Waiting));
    }

    private static DeliveryRoom RoomOf(int? total, int? perTarget)
    {
        var options = new WebhookOptions();
        if (total is not null)
        {
            options.MaxDeliveries = total.Value;
        }

        if (perTarget is not null)
        {
            options.MaxDeliveriesPerTarget = perTarget.Value;
        }

        return new(options.TotalBound, options.TargetBound);
    }

    /// <summary>Enters until one delivery has to wait, and returns the places of the others.</summary>
    private static List<Task<IDisposable?>> Fill(DeliveryRoom room, string rule, int concurrency = 1) =>
    [
        .. Enumerable.Range(0, 2_000)
            .Select(_ => room.EnterAsync(rule, "host", concurrency, CancellationToken.None).AsTask())
            .TakeWhile(place => place.IsCompleted),
    ];
}
