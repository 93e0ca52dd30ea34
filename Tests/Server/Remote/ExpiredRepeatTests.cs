using System.Net;
using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.Tests.Server.Remote;

/// <summary>An id has had its place under a spacing rule. It stays paid, and its next permit gets a new place.</summary>
public sealed class ExpiredRepeatTests
{
    private static readonly ThrottleRequest Job = new([]) { Id = new("job") };
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly Rule Spaced = LimitBy.Spacing("spaced", "1s", 2);

    public static TheoryData<string, bool> PayersAndThrottles => PermitRig.PayersAndThrottles;

    [Theory]
    [MemberData(nameof(PayersAndThrottles))]
    public async Task Permit_ExpiresAfterTheFirstCall_StaysPaidAndGetsANewPlace(string payer, bool isRemote)
    {
        await using var rig = await PermitRig.StartAsync(payer, isRemote, Spaced);
        Assert.Equal(PermitOutcome.Started, await rig.CallAsync(Job));
        var repeat = await rig.PermitAsync(Job);
        await LetOtherCallsGoAsync(rig);

        Assert.Equal(PermitOutcome.Expired, await repeat.StartAsync());
        await repeat.DisposeAsync();
        Assert.Equal((PermitOutcome.Refused, 8), (await rig.CallAsync(Job), await rig.RemainingAsync()));

        rig.Pass(Interval);
        Assert.Equal((PermitOutcome.Started, 8), (await rig.CallAsync(Job), await rig.RemainingAsync()));
    }

    [Theory]
    [MemberData(nameof(PayersAndThrottles))]
    public async Task Permit_AllOfAnIdExpire_TheIdPaysOnlyForALaterCall(string payer, bool isRemote)
    {
        await using var rig = await PermitRig.StartAsync(payer, isRemote, Spaced);
        CallPermit[] permits = [await rig.PermitAsync(Job), await rig.PermitAsync(Job)];
        await LetOtherCallsGoAsync(rig);

        foreach (var permit in permits)
        {
            Assert.Equal((8, PermitOutcome.Expired), (await rig.RemainingAsync(), await permit.StartAsync()));
            await permit.DisposeAsync();
        }

        Assert.Equal(9, await rig.RemainingAsync());
        rig.Pass(Interval);
        Assert.Equal((PermitOutcome.Started, 8), (await rig.CallAsync(Job), await rig.RemainingAsync()));
    }

    [Theory]
    [MemberData(nameof(PayersAndThrottles))]
    public async Task Permit_RepeatsASettledCall_StaysPaidAndGetsANewPlace(string payer, bool isRemote)
    {
        await using var rig = await PermitRig.StartAsync(payer, isRemote, Spaced);
        await using var first = await rig.PermitAsync(Job);
        await first.StartAsync();
        await rig.Throttle.SettleAsync(first.Decision.Hold!);
        await LetOtherCallsGoAsync(rig);
        rig.Pass(Interval);

        Assert.Equal((PermitOutcome.Started, 8), (await rig.CallAsync(Job), await rig.RemainingAsync()));
    }

    [Theory]
    [MemberData(nameof(PayersAndThrottles))]
    public async Task Permit_RepeatsWithinTheInterval_IsRefusedUntilItsEnd(string payer, bool isRemote)
    {
        await using var rig = await PermitRig.StartAsync(payer, isRemote, Spaced);
        await rig.CallAsync(Job);
        rig.Pass(Interval / 4);

        await using var early = await rig.PermitAsync(Job);

        Assert.Equal((PermitOutcome.Refused, Interval * 0.75, 8), (early.Outcome, early.RetryAfter, await rig.RemainingAsync()));
        rig.Pass(early.RetryAfter);
        Assert.Equal((PermitOutcome.Started, 8), (await rig.CallAsync(Job), await rig.RemainingAsync()));
    }

    [Theory]
    [MemberData(nameof(PayersAndThrottles))]
    public async Task Handler_RetryFindsNoPlace_IsRefusedAndStaysPaid(string payer, bool isRemote)
    {
        await using var rig = await PermitRig.StartAsync(payer, isRemote, Spaced);
        using var client = rig.CreateClient(Job);
        Assert.Equal(HttpStatusCode.OK, await PermitRig.GetAsync(client));
        await LetOtherCallsGoAsync(rig);

        Assert.Equal((HttpStatusCode.TooManyRequests, 8), (await PermitRig.GetAsync(client), await rig.RemainingAsync()));

        rig.Pass(Interval);
        Assert.Equal((HttpStatusCode.OK, 8), (await PermitRig.GetAsync(client), await rig.RemainingAsync()));
    }

    /// <summary>Lets time pass until a call of an earlier place is too late, and then takes the present place.</summary>
    private static async Task LetOtherCallsGoAsync(PermitRig rig)
    {
        var other = new ThrottleRequest([]) { Rule = Spaced.Id };
        rig.Pass(5 * Interval);
        Assert.Equal(PermitOutcome.Started, await rig.CallAsync(other));
        rig.Pass(5 * Interval);
        Assert.True((await rig.Local.AcquireAsync(other)).IsAllowed);
    }
}
