using Throttle.Core.Time;

namespace Throttle.Grains.Buckets;

/// <summary>The activation of a <see cref="BucketGrain"/>.</summary>
internal sealed class GrainActivation(IGrainContext grain, SiloContext silo) : IActivation
{
    // Null unless an event is expected. Most buckets never need a timer.
    private IGrainTimer? _timer;
    private long _timerAt = Ticks.Never;

    public GrainId Id => grain.GrainId;

    public MembershipVersion RegisteredAt => grain.Address.MembershipVersion;

    public Task Ended => grain.Deactivated;

    private BucketGrain Grain => (BucketGrain)grain.GrainInstance!;

    public void SetTimer(long at)
    {
        if (at == Ticks.Never)
        {
            _timer?.Dispose();
            (_timer, _timerAt) = (null, Ticks.Never);
        }
        else if (at < _timerAt)
        {
            _timerAt = at;
            _timer ??= Grain.RegisterGrainTimer(OnTimerAsync, new(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan) { Interleave = true });
            TimerDelay.Set(_timer, Change, silo.Time, silo.Clock, at);
        }
    }

    public void KeepFor(TimeSpan time) => silo.Runtime.DelayDeactivation(grain, time);

    public void Post(Action action) => grain.Scheduler.QueueAction(action);

    public void End(bool isIdle) => grain.Deactivate(
        new(isIdle ? DeactivationReasonCode.ActivationIdle : DeactivationReasonCode.ApplicationRequested, "The bucket's owner has asked for it."),
        CancellationToken.None);

    // A grain timer supports no longer delay.
    private static void Change(IGrainTimer timer, TimeSpan delay) =>
        timer.Change(TimeSpan.FromTicks(Math.Min(delay.Ticks, (uint.MaxValue - 1) * TimeSpan.TicksPerMillisecond)), Timeout.InfiniteTimeSpan);

    private Task OnTimerAsync()
    {
        _timerAt = Ticks.Never;
        Grain.OnTimer();
        return Task.CompletedTask;
    }
}
