using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Interfaces.Operations;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Calls;

/// <summary>The messages with which a caller books one instant in several buckets.</summary>
public sealed class BookingCallTests : IAsyncLifetime
{
    private static readonly ThrottleRequest Patient = new([("user", "1")], 1, TimeSpan.FromMinutes(10));

    private Func<IOutgoingGrainCallContext, Task> _sendBooking = call => call.Invoke();
    private Func<IOutgoingGrainCallContext, Task> _sendReturn = call => call.Invoke();
    private Func<IOutgoingGrainCallContext, Task> _sendToTurns = call => call.Invoke();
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

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task ReturnOverdue_OwnerOfTheLastRelease_GivesThePermitsBack(bool isByHold)
    {
        var decision = await Throttle.ReserveAsync(Patient with { Id = isByHold ? new("late") : null });
        _sendReturn = _ => throw new FormatException("The pack has 1 numbers and 0 texts that this version of Throttle does not know.");

        await Throttle.ReturnAsync(isByHold ? Decision.OfOverdue([], decision.Hold!, decision.At) : decision.AsOverdue());

        Assert.Equal(9, await ReadQuotaAsync());
    }

    [Fact]
    public async Task ReturnUnused_OwnerOfTheLastRelease_GivesThePermitsBack()
    {
        var decision = await Throttle.ReserveAsync(Patient with { Id = new("job") });
        _sendReturn = _ => throw new FormatException("The pack has 2 numbers and 0 texts that this version of Throttle does not know.");

        await Throttle.ReturnAsync(Decision.OfUnseen(decision.Hold!, decision.Calls));

        Assert.Equal(9, await ReadQuotaAsync());
    }

    [Fact]
    public async Task ReturnUnused_OneOfTwoCallsTwice_KeepsThePermitsForTheOther()
    {
        var job = Patient with { Id = new("job") };
        var first = await Throttle.ReserveAsync(job);
        var repeat = await Throttle.ReserveAsync(job);

        await Throttle.ReturnAsync(Decision.OfUnseen(first.Hold!, first.Calls));
        await Throttle.ReturnAsync(Decision.OfUnseen(first.Hold!, first.Calls));
        Assert.Equal(8, await ReadQuotaAsync());

        await Throttle.ReturnAsync(Decision.OfUnseen(repeat.Hold!, repeat.Calls));
        Assert.Equal(9, await ReadQuotaAsync());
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

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Reserve_TurnsFailOrHang_BooksWithoutThem(bool hangs)
    {
        var testEnds = new TaskCompletionSource();
        _sendToTurns = _ => hangs ? testEnds.Task : throw new IOException("No silo has this grain.");

        var delays = new List<double>();
        for (var call = 0; call < 3; call++)
        {
            var decision = await Throttle.ReserveAsync(Patient).AsTask().WaitAsync(Patience.OfTest);
            delays.Add(decision.Delay.TotalMinutes);
        }

        _sendToTurns = call => call.Invoke();
        testEnds.SetCanceled();
        Assert.Equal([1, 2, 3], delays);
    }

    [Fact]
    public async Task Reserve_WithoutADelayOrRefused_TakesNoTurn()
    {
        var turns = 0;
        _sendToTurns = call =>
        {
            Interlocked.Increment(ref turns);
            return call.Invoke();
        };

        var free = await Throttle.ReserveAsync(new([("user", "2")], 1, Patient.MaxWait));
        var hopeless = await Throttle.ReserveAsync(Patient with { MaxWait = TimeSpan.FromSeconds(59) });

        Assert.Equal((true, false, 0), (free.IsAllowed, hopeless.IsAllowed, turns));
    }

    [Fact]
    public async Task Reserve_AllClocksAreFake_IsAnswered()
    {
        var stopped = new VirtualTimeProvider(_cluster.Time.GetUtcNow());
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 1,
            Rules = _cluster.Setup.Rules,
            Silo = silo => silo.Services.AddKeyedSingleton<TimeProvider>(TimeProviderNames.Messaging, stopped),
        });
        var throttle = cluster.Silos[0].ServiceProvider.GetRequiredService<IThrottle>();
        await throttle.ReserveAsync(Patient);

        var decision = await throttle.ReserveAsync(Patient).AsTask().WaitAsync(Patience.OfTest);

        Assert.Equal(TimeSpan.FromMinutes(1), decision.Delay);
    }

    private async Task<long> ReadQuotaAsync() => (await Throttle.InspectAsync("quota", ""))!.Value.Limiter.Remaining;

    private Task InvokeAsync(IOutgoingGrainCallContext call)
    {
        if (call.Grain is ISearchTurnGrain)
        {
            return _sendToTurns(call);
        }

        var op = call.MethodName is nameof(IBucketGrain.RunAsync) ? ((OpWire)call.Request.GetArgument(0)!).ToOp().Op : null;
        return op switch
        {
            AcquireOnceOp { NotBeforeTicks: not null } => _sendBooking(call),
            ReturnOp { IsOverdue: true } or SettleOp { IsOverdue: true } or SettleOp { UnusedCall: not null } => _sendReturn(call),
            _ => call.Invoke(),
        };
    }
}
