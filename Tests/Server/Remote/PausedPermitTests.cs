using System.Net;
using Throttle.Core;

namespace Throttle.Tests.Server.Remote;

/// <summary>No call with a permit is made in a pause, and an id pays once although the pause outlasts its lifetime.</summary>
public sealed class PausedPermitTests
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(10);
    private static readonly ThrottleRequest Job = new([]) { Id = new("job") };
    private static readonly ThrottleRequest WaitingJob = new([], MaxWait: 2 * Pause) { Id = new("job") { Lifetime = Pause / 2 } };
    private static readonly ThrottleRequest Paid = new([]) { Rule = "paid" };

    public static TheoryData<string, bool> PayersAndThrottles => PermitRig.PayersAndThrottles;

    [Theory]
    [MemberData(nameof(PayersAndThrottles))]
    public async Task Permit_PauseBeginsBeforeARepeatStarts_StaysPaidAndIsRefusedUntilItsEnd(string payer, bool isRemote)
    {
        await using var rig = await PermitRig.StartAsync(payer, isRemote);
        await rig.CallAsync(Job);
        var repeat = await rig.PermitAsync(Job);
        await rig.Local.PauseAsync(Paid, Pause);

        Assert.Equal(PermitOutcome.Expired, await repeat.StartAsync());
        await repeat.DisposeAsync();

        await using var refused = await rig.PermitAsync(Job);
        Assert.Equal((PermitOutcome.Refused, Pause), (refused.Outcome, refused.RetryAfter));
        rig.Pass(Pause);
        Assert.Equal(8, await rig.RemainingAsync());
        Assert.Equal((PermitOutcome.Started, 8), (await rig.CallAsync(Job), await rig.RemainingAsync()));
    }

    [Theory]
    [MemberData(nameof(PayersAndThrottles))]
    public async Task Permit_RepeatWaitsOutAPause_PaysOnce(string payer, bool isRemote)
    {
        await using var rig = await PermitRig.StartAsync(payer, isRemote);
        await rig.CallAsync(WaitingJob);
        await rig.Local.PauseAsync(Paid, Pause);

        var outcome = await rig.EndAfterAsync(Pause, () => rig.CallAsync(WaitingJob));

        Assert.Equal((PermitOutcome.Started, 8), (outcome, await rig.RemainingAsync()));
    }

    [Theory]
    [MemberData(nameof(PayersAndThrottles))]
    public async Task Handler_RetryMayNotWait_IsNotSentAndStaysPaid(string payer, bool isRemote)
    {
        await using var rig = await PermitRig.StartAsync(payer, isRemote);
        using var client = rig.CreateClient(Job);
        await PermitRig.GetAsync(client);
        await rig.Local.PauseAsync(Paid, Pause);

        Assert.Equal(HttpStatusCode.TooManyRequests, await PermitRig.GetAsync(client));

        rig.Pass(Pause);
        Assert.Equal(8, await rig.RemainingAsync());
        Assert.Equal((HttpStatusCode.OK, 8), (await PermitRig.GetAsync(client), await rig.RemainingAsync()));
    }

    [Theory]
    [MemberData(nameof(PayersAndThrottles))]
    public async Task Handler_RetryWaitsOutAPause_PaysOnce(string payer, bool isRemote)
    {
        await using var rig = await PermitRig.StartAsync(payer, isRemote);
        using var client = rig.CreateClient(WaitingJob);
        await PermitRig.GetAsync(client);
        await rig.Local.PauseAsync(Paid, Pause);

        var status = await rig.EndAfterAsync(Pause, () => PermitRig.GetAsync(client));

        Assert.Equal((HttpStatusCode.OK, 8), (status, await rig.RemainingAsync()));
    }

    [Theory]
    [MemberData(nameof(PayersAndThrottles))]
    public async Task Handler_RetryWaitsOutTheRefusalOfTheApi_PaysOnce(string payer, bool isRemote)
    {
        await using var rig = await PermitRig.StartAsync(payer, isRemote);
        using var client = rig.CreateClient(WaitingJob, new RefusingOnceApi());
        Assert.Equal(HttpStatusCode.TooManyRequests, await PermitRig.GetAsync(client));

        var status = await rig.EndAfterAsync(Pause, () => PermitRig.GetAsync(client));

        Assert.Equal((HttpStatusCode.OK, 8), (status, await rig.RemainingAsync()));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Permit_PaidByAnOverflowOfAPausedRule_Expires(bool isRemote)
    {
        await using var rig = await PermitRig.StartAsync("overflow", isRemote);
        var permit = await rig.PermitAsync(new([]));
        await rig.Local.PauseAsync(new([]) { Rule = "allowance" }, Pause);

        Assert.Equal(PermitOutcome.Expired, await permit.StartAsync());

        await permit.DisposeAsync();
        Assert.Equal(9, await rig.RemainingAsync());
    }

    private sealed class RefusingOnceApi : HttpMessageHandler
    {
        private bool _hasRefused;

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var answer = _hasRefused
                ? new HttpResponseMessage(HttpStatusCode.OK)
                : new HttpResponseMessage(HttpStatusCode.TooManyRequests) { Headers = { RetryAfter = new(Pause) } };
            _hasRefused = true;
            return Task.FromResult(answer);
        }
    }
}
