using Throttle.Core.Buckets;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;

namespace Throttle.Client.Buckets;

/// <summary>
/// A caller in a bucket's wait queue. The calls that the grain keeps open are never cancelled. To leave the queue, the caller
/// makes a separate call, whose answer tells whether the permits were already granted.
/// </summary>
internal sealed class WaitingCall(Dispatcher dispatcher, GrainCalls calls, MonotonicClock clock, BucketCall call, long endsAt)
{
    // A grain keeps a waiting call open for ten seconds at most.
    private static readonly TimeSpan LongestCall = TimeSpan.FromSeconds(10);

    private readonly WaitReplies _replies = new(dispatcher, call);
    private bool _isJoined;
    private LimiterDecision? _told;
    private long _toldAt;
    private int _failed;
    private long _failingSince;

    private long Now => clock.Now;

    private KnownBucket Bucket => dispatcher.Grains.Find(call);

    private IBucketGrain Grain => Bucket.Grain;

    public async Task<Answer<LimiterDecision>> RunAsync(CancellationToken cancellationToken)
    {
        Answer<LimiterDecision> answer;
        try
        {
            answer = await WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            _replies.ReturnOthers(kept: default, failsOpen: false);
            throw;
        }

        var failsOpen = answer.Error is not null && !LateGrants.IsAlwaysReturned(call.Rule);
        _replies.ReturnOthers(answer.Value.Grant, failsOpen);
        return answer;
    }

    private async Task<Answer<LimiterDecision>> WaitAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            var open = CallAsync();
            await ((Task)open.WaitAsync(cancellationToken)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var answer = cancellationToken.IsCancellationRequested && !open.IsCompleted
                ? await LeaveAsync(open, cancellationToken).ConfigureAwait(false)
                : await GoOnAsync(open, cancellationToken).ConfigureAwait(false);
            if (answer is { } final)
            {
                return final;
            }
        }
    }

    /// <summary>Joins the queue or continues to wait in it, by one call that the grain may keep open.</summary>
    private async Task<WaitReply> CallAsync()
    {
        if (calls.IsUnreachable(Bucket))
        {
            throw new SiloUnavailableException("The bucket's silo does not answer.");
        }

        var left = new TimeSpan(Math.Max(0, (_told is null ? endsAt : _toldAt) - Now));
        var longest = left < LongestCall ? left : LongestCall;
        var asking = _isJoined
            ? Grain.AwaitAsync(_replies.Ticket, CancellationToken.None)
            : Grain.WaitAsync(_replies.Ticket, call.Permits, left, call.Set.Version, call.Caller, CancellationToken.None);
        var reply = asking.AsTask();
        _replies.Add(reply);
        return await reply.WaitAsync(longest + calls.Shares.Call, calls.Time, CancellationToken.None).ConfigureAwait(false);
    }

    /// <returns>The final answer, or null to continue waiting.</returns>
    private async Task<Answer<LimiterDecision>?> GoOnAsync(Task<WaitReply> open, CancellationToken cancellationToken)
    {
        WaitReply waited;
        try
        {
            waited = await open.ConfigureAwait(false);
            Bucket.Learn(waited.Reply);
        }
        catch (Exception e)
        {
            var reason = calls.Explain(call.Rule.Id, e);
            calls.Check(Bucket, reason);
            var isWorthRepeating = IsWorthRepeating(CallFailures.Of(e)) && (_isJoined || !calls.IsClusterLost);
            return await FailAsync(reason, isWorthRepeating, cancellationToken).ConfigureAwait(false);
        }

        switch (waited.Status)
        {
            case WaitStatus.Answered when waited.Reply.Status == BucketStatus.Stale:
                return await dispatcher.Ops.IsOutdatedAsync(call, waited.Reply.RulesVersion, cancellationToken).ConfigureAwait(false)
                    ? Answer<LimiterDecision>.Stale
                    : await FailAsync(Failure.Of(FailureReason.RulesDiffer), isWorthRepeating: true, cancellationToken).ConfigureAwait(false);
            case WaitStatus.Answered:
                return waited.Reply.ToAnswer();
            case WaitStatus.Waiting or WaitStatus.InLine:
                Stay(waited);
                return null;
            default:
                return await StartAgainAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    private static bool IsWorthRepeating(CallFailure failure) =>
        failure is CallFailure.NotDelivered or CallFailure.OwnerLost or CallFailure.NoAnswer;

    private void Stay(in WaitReply waited)
    {
        (_isJoined, _failed) = (true, 0);
        if (waited.Status == WaitStatus.Waiting)
        {
            _told = waited.Reply.ToAnswer().Value;
            _toldAt = Ticks.Add(Now, _told.Value.DelayTicks);
        }
    }

    /// <summary>Handles a ticket that the owner does not know, because the owner was lost or has removed the caller from the queue.</summary>
    private async Task<Answer<LimiterDecision>?> StartAgainAsync(CancellationToken cancellationToken)
    {
        if (_told is { } told)
        {
            // If the caller leaves, no owner is left that could take the permits back.
            var answers = await GrantedWait.WaitAsync(
                [new(told)], _toldAt - told.DelayTicks, clock.Time, clock, (_, _) => default, cancellationToken).ConfigureAwait(false);
            return answers[0];
        }

        var wasJoined = _isJoined;
        _isJoined = false;
        return wasJoined
            ? null
            : await FailAsync(Failure.Of(FailureReason.OwnerUnreachable), isWorthRepeating: true, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Handles an unreachable owner. A caller that already knows the instant of its turn proceeds at this instant. Any other caller
    /// retries for as long as it would wait, and at least for the time-out of a call.
    /// </summary>
    private async Task<Answer<LimiterDecision>?> FailAsync(Failure reason, bool isWorthRepeating, CancellationToken cancellationToken)
    {
        _failingSince = _failed++ == 0 ? calls.Time.GetTimestamp() : _failingSince;
        var now = Now;
        if (_told is { } told && now >= _toldAt)
        {
            return new(told.WhenDue(told.Grant.ValidAt));
        }

        if (_told is null
            && (!isWorthRepeating
                || (now >= endsAt && calls.Time.GetElapsedTime(_failingSince) >= calls.Shares.Call)))
        {
            return Answer<LimiterDecision>.Failed(reason);
        }

        var pause = calls.PauseAfter(_failed);
        var left = _told is null ? pause : TimerDelay.OfTask(_toldAt - now);
        await Task.Delay(left < pause ? left : pause, calls.Time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return cancellationToken.IsCancellationRequested ? await LeaveAsync(CallAsync(), cancellationToken).ConfigureAwait(false) : null;
    }

    /// <summary>Handles a cancelled caller. It leaves the queue, or receives its permits if they were already granted.</summary>
    private async Task<Answer<LimiterDecision>> LeaveAsync(Task<WaitReply> open, CancellationToken cancellationToken)
    {
        using var deadline = calls.Deadline(CancellationToken.None);
        for (var tries = 1; ; tries++)
        {
            if ((HasFailed(open) && calls.IsUnreachable(Bucket)) || await TryLeaveAsync(deadline.Token).ConfigureAwait(false))
            {
                break;
            }

            // Either the permits were granted, and the open call returns them, or the call that joins the queue has not arrived yet.
            var pause = calls.PauseAfter(tries);
            await (HasFailed(open) ? Task.Delay(pause, calls.Time, deadline.Token) : open.WaitAsync(pause, calls.Time, deadline.Token))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (open.IsCompletedSuccessfully && IsOver(await open.ConfigureAwait(false), out var served))
            {
                return served ?? throw new OperationCanceledException(cancellationToken);
            }

            if (deadline.Token.IsCancellationRequested)
            {
                break;
            }

            open = open.IsCompleted ? CallAsync() : open;
        }

        open.Ignore();
        return _told is { } told && Now >= _toldAt
            ? new(told.WhenDue(told.Grant.ValidAt))
            : throw new OperationCanceledException(cancellationToken);
    }

    private static bool HasFailed(Task call) => call.IsFaulted || call.IsCanceled;

    private async Task<bool> TryLeaveAsync(CancellationToken deadline)
    {
        try
        {
            return await Grain.LeaveAsync(_replies.Ticket, deadline).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            // The owner removes the caller from the queue once no call asks for its ticket.
            calls.Explain(call.Rule.Id, e);
            return false;
        }
    }

    /// <returns>Whether the wait has ended. If so, <paramref name="served"/> is the granted answer, or null.</returns>
    private bool IsOver(in WaitReply waited, out Answer<LimiterDecision>? served)
    {
        served = waited.Status == WaitStatus.Answered && waited.Reply.ToAnswer() is var answer && answer.IsGranted() ? answer : null;
        if (waited.Status is not (WaitStatus.Waiting or WaitStatus.InLine))
        {
            return true;
        }

        Stay(waited);
        return false;
    }
}
