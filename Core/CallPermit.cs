using Throttle.Core.Buckets;
using Throttle.Core.Engine;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core;

/// <summary>
/// A permit to make one call, from <see cref="PermitExtensions"/>. Start it just before the call, and dispose it afterwards. Calls under
/// one <c>spacing</c> rule that each start their own permit run at least the rule's interval apart.
/// </summary>
/// <remarks>
/// <para>Make the call as soon as <see cref="StartAsync"/> returns <see cref="PermitOutcome.Started"/>. The throttle cannot see any time
/// that your program spends in between.</para>
/// <para>If the call was not made, disposing returns the permits taken under other rules, and the call's slot if another caller can still
/// use it. Use a permit from one caller at a time.</para>
/// </remarks>
public sealed class CallPermit : IAsyncDisposable
{
    private readonly IThrottle _throttle;
    private readonly TimeProvider _time;
    private Task _telling = Task.CompletedTask;
    private bool _isDisposed;

    /// <inheritdoc/>
    public override string ToString() => $"{Outcome}: {Decision}";

    internal CallPermit(IThrottle throttle, Decision decision, TimeProvider time)
    {
        (_throttle, Decision, _time) = (throttle, decision, time);
        Outcome = decision.IsAllowed ? PermitOutcome.Granted
            : decision.Error is null ? PermitOutcome.Refused
            : PermitOutcome.Unavailable;
    }

    /// <summary>Whether the user has chosen the request's id, so that other calls may share its permits.</summary>
    internal bool MayShareId { get; init; }

    /// <summary>The throttle's answer.</summary>
    public Decision Decision { get; }

    /// <summary>The permit's current state; never <see cref="PermitOutcome.Wait"/>.</summary>
    public PermitOutcome Outcome { get; private set; }

    /// <summary>How long until a retry would succeed if nobody else asked; zero unless the permit was refused.</summary>
    public TimeSpan RetryAfter => Decision.RetryAfter;

    private bool IsSpaced => Decision.Rules.Any(answer => answer.Rule is { Mode: RuleMode.Enforce, Limit: SpacingSpec });

    /// <summary>
    /// Waits until the call may run, and says whether it may. It waits only when the call before it ran late. A permit that was refused or
    /// has expired stays so, and a started permit stays started.
    /// </summary>
    /// <returns>
    /// <see cref="PermitOutcome.Started"/>: make the call now. <see cref="PermitOutcome.Expired"/>: it is too late, or a pause or a
    /// block has begun, so do not make it.
    /// <see cref="PermitOutcome.Refused"/> or <see cref="PermitOutcome.Unavailable"/>: there is no permit.
    /// </returns>
    /// <exception cref="OperationCanceledException">Cancelled. The call must not be made; disposing returns the permit.</exception>
    public async ValueTask<PermitOutcome> StartAsync(CancellationToken cancellationToken = default)
    {
        while (Outcome == PermitOutcome.Granted)
        {
            // Measured from before the question is sent: the time that the answer travels counts against the grace.
            var clock = new MonotonicClock(_time);
            var (asked, askedAt) = (_time.GetTimestamp(), clock.Now);
            var begin = await AskToStartAsync(clock, cancellationToken).ConfigureAwait(false);
            if (begin.Outcome != PermitOutcome.Wait)
            {
                End(begin, asked);
            }
            else
            {
                await TimedWaiter.ComesAsync(_time, clock, Ticks.Add(askedAt, begin.Wait.Ticks), cancellationToken).ConfigureAwait(false);
            }
        }

        return Outcome;
    }

    /// <summary>
    /// Returns the permit if the call was not made: because the permit was not started, has expired, or could not be started. If
    /// the throttle does not take it back, it stays taken, and nothing is thrown. Other calls with the same id keep their payment.
    /// After a start, only the places of <c>concurrency</c> rules become free.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        if (!_isDisposed && Decision.IsAllowed && Outcome != PermitOutcome.Started)
        {
            _isDisposed = true;
            Outcome = Outcome == PermitOutcome.Granted ? PermitOutcome.Returned : Outcome;
            await ReturnAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        else if (!_isDisposed && Outcome == PermitOutcome.Started && Decision.Lease is { } lease)
        {
            _isDisposed = true;
            await EndLeaseAsync(lease).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await _telling.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Starts a permit that has just been granted. Without a delay, its decision has just checked for a pause.</summary>
    internal ValueTask<PermitOutcome> StartFreshAsync(CancellationToken cancellationToken)
    {
        if (Outcome == PermitOutcome.Granted && Decision.Delay == TimeSpan.Zero && !IsSpaced)
        {
            cancellationToken.ThrowIfCancellationRequested();
            Outcome = PermitOutcome.Started;
        }

        return StartAsync(cancellationToken);
    }

    /// <summary>Tells that the permits have gone back in another way, so that disposing returns nothing.</summary>
    internal void MarkReturned()
    {
        _isDisposed = true;
        Outcome = PermitOutcome.Returned;
    }

    /// <summary>Leaves the lease of a started call to the caller, so that disposing does not end it.</summary>
    internal void HandOverLease() => _isDisposed = true;

    /// <summary>Tells that the caller will ask again, and not start this permit.</summary>
    internal void MarkExpired() => Outcome = PermitOutcome.Expired;

    /// <summary>Without a spacing rule, the answer only tells of a pause. Calls that waited long for it would then go together.</summary>
    private async ValueTask<StartDecision> AskToStartAsync(MonotonicClock clock, CancellationToken cancellationToken)
    {
        var asking = _throttle.Spacing.StartAsync(Decision, cancellationToken);
        if (asking.IsCompleted || IsSpaced)
        {
            return await asking.ConfigureAwait(false);
        }

        var answer = asking.AsTask();
        var tolerance = new Lateness(clock).ToleranceOf(Decision);
        if (tolerance > TimeSpan.TicksPerDay)
        {
            return await answer.ConfigureAwait(false);
        }

        Task waiting = answer.WaitAsync(TimeSpan.FromTicks(tolerance), _time, CancellationToken.None);
        await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        return answer.IsCompleted ? await answer.ConfigureAwait(false) : StartDecision.Free;
    }

    private async Task ReturnAsync()
    {
        if (MayShareId && Outcome == PermitOutcome.Expired)
        {
            await new OverdueHolds(_throttle, _time).LeaveInstantAsync(Decision).ConfigureAwait(false);
        }

        await _throttle.ReturnAsync(MayShareId ? Decision.AsUnseen() : Decision).ConfigureAwait(false);
    }

    private async Task EndLeaseAsync(string lease) => await _throttle.EndLeaseAsync(lease, CancellationToken.None).ConfigureAwait(false);

    private void End(StartDecision begin, long asked)
    {
        var ran = _time.GetTimestamp();
        var isLate = begin.Outcome == PermitOutcome.Started && _time.GetElapsedTime(asked, ran) > begin.Within;
        Outcome = isLate ? PermitOutcome.Expired : begin.Outcome;
        if (Outcome == PermitOutcome.Started && begin.Within < TimeSpan.MaxValue)
        {
            _telling = TellAsync(ran);
        }
    }

    /// <summary>
    /// Reports when the call ran, while the call is running. If that fails, the next call waits until this call's grace has ended.
    /// </summary>
    private async Task TellAsync(long ran) =>
        await _throttle.Spacing.ReportStartedAsync(Decision, _time.GetElapsedTime(ran)).ConfigureAwait(false);
}
