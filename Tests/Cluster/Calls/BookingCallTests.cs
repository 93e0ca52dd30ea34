using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Interfaces.Operations;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Calls;

/// <summary>The messages with which a caller books one instant in several buckets.</summary>
public sealed class BookingCallTests : IAsyncLifetime
{
    private static readonly ThrottleRequest Patient = new([("user", "1")], 1, TimeSpan.FromMinutes(10));

    private Func<IOutgoingGrainCallContext, Task> _sendBooking = call => call.Invoke();
    private ThrottleCluster _cluster = null!;

    private IThrottle Throttle => _cluster.Silos[0].ServiceProvider.GetRequiredService<IThrottle>();

    public async Task InitializeAsync()
    {
        _cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 1,
            Rules = [LimitBy.SlidingLog("own", 1, "1m", "user"), LimitBy.SlidingLog("quota", 10, "1d") with { OnError = OnError.Deny }],
            Services = services => new CallFilter(InvokeAsync).AddTo(services),
        });
        await Throttle.ReserveAsync(Patient);
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task Reserve_OwnerOfTheLastRelease_ReservesInOrder()
    {
        _sendBooking = _ => throw new FormatException("The pack has 1 numbers and 0 texts that this version of Throttle does not know.");

        var decision = await Throttle.ReserveAsync(Patient);

        Assert.Equal((true, null, TimeSpan.FromMinutes(1)), (decision.IsAllowed, decision.Error, decision.Delay));
        Assert.Equal(8, await ReadQuotaAsync());
    }

    [Fact]
    public async Task Reserve_AnswerOfABookingIsLost_IsRefusedAndCostsNothing()
    {
        _sendBooking = async call =>
        {
            await call.Invoke();
            if ($"{call.TargetId.Key}".StartsWith("quota", StringComparison.Ordinal))
            {
                // A time-out would be repeated for as long as a call may take.
                throw new IOException("The answer is lost.");
            }
        };

        var refused = await Throttle.ReserveAsync(Patient);
        await Eventually.IsTrueAsync(async () => await ReadQuotaAsync() == 9, "the booking is withdrawn");
        _sendBooking = call => call.Invoke();

        Assert.False(refused.IsAllowed);
        Assert.Equal(TimeSpan.FromMinutes(1), (await Throttle.ReserveAsync(Patient)).Delay);
    }

    [Fact]
    public async Task Reserve_BehindAStalledSearch_IsAnsweredByTheEndOfItsWait()
    {
        var isStalled = new TaskCompletionSource();
        var goesOn = new TaskCompletionSource();
        _sendBooking = async call =>
        {
            _sendBooking = later => later.Invoke();
            isStalled.SetResult();
            await goesOn.Task;
            await call.Invoke();
        };
        var stalled = Throttle.ReserveAsync(Patient).AsTask();
        await isStalled.Task.WaitAsync(Patience.OfTest);

        var hopeless = await Throttle.ReserveAsync(Patient with { MaxWait = TimeSpan.FromSeconds(59) }).AsTask().WaitAsync(Patience.OfTest);
        var inLine = Throttle.ReserveAsync(Patient with { MaxWait = TimeSpan.FromSeconds(61) }).AsTask();
        var deadline = _cluster.Time.GetTimestamp() + TimeSpan.FromSeconds(61).Ticks;
        await Eventually.IsTrueAsync(() => ThrottleCluster.ClockOf(_cluster.Silos[0]).DueTimes.Contains(deadline), "the caller is in line");
        _cluster.Time.Advance(TimeSpan.FromSeconds(61));
        var overdue = await inLine.WaitAsync(Patience.OfTest);
        goesOn.SetResult();
        await stalled;

        Assert.False(hopeless.IsAllowed);
        Assert.Equal((true, TimeSpan.Zero), (overdue.IsAllowed, overdue.Delay));
    }

    private async Task<long> ReadQuotaAsync() => (await Throttle.InspectAsync("quota", ""))!.Value.Limiter.Remaining;

    private Task InvokeAsync(IOutgoingGrainCallContext call)
    {
        var isBooking = call.MethodName is nameof(IBucketGrain.RunAsync)
            && ((OpWire)call.Request.GetArgument(0)!).ToOp().Op is AcquireOnceOp { NotBeforeTicks: not null };
        return isBooking ? _sendBooking(call) : call.Invoke();
    }
}
