using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.Tests.Server.Remote;

/// <summary>A permit holds the only place of a concurrency rule.</summary>
public sealed class PermitPlaceTests
{
    private static readonly Rule Places = LimitBy.Concurrency("places", 1, "1h");
    private static readonly ThrottleRequest Call = new([]);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Dispose_OfAStartedPermit_FreesThePlaceAndKeepsThePayment(bool isRemote)
    {
        await using var rig = await PermitRig.StartAsync("credits", isRemote, Places);
        var first = await rig.PermitAsync(Call);
        await first.StartAsync();
        Assert.Equal(PermitOutcome.Refused, await rig.CallAsync(Call));

        await first.DisposeAsync();

        Assert.Equal((PermitOutcome.Started, 7), (await rig.CallAsync(Call), await rig.RemainingAsync()));
    }
}
