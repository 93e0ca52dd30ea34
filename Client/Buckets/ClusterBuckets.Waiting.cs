using Throttle.Core.Buckets;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;

namespace Throttle.Client.Buckets;

/// <content>Waiting in the queue of one bucket, which its grain keeps.</content>
internal sealed partial class ClusterBuckets
{
    // A grain keeps a waiting call open for ten seconds at most.
    private static readonly TimeSpan LongestHold = TimeSpan.FromSeconds(10);

    private async Task<Answer<LimiterDecision>> WaitUntilDueAsync(BucketCall call, long maxWaitTicks, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        Interlocked.Increment(ref _waiterCount);
        try
        {
            return await new WaitingCall(this, call, Ticks.Add(_clock.Now, maxWaitTicks)).RunAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _waiterCount);
        }
    }

    /// <summary>
    /// A waiting caller with a ticket of its own. The calls that the grain keeps open are never cancelled. To leave the queue, the caller
    /// makes a separate call, whose answer tells whether the permits were already granted.
    /// </summary>
    private sealed class WaitingCall(ClusterBuckets buckets, BucketCall call, long endsAt)
    {
        private readonly Guid _ticket = Guid.NewGuid();
        private bool _isJoined;
        private LimiterDecision? _told;
        private long _toldAt;
        private int _failed;
        private long _failingSince;

        private long Now => buckets._clock.Now;

        private KnownBucket Bucket => buckets._dispatcher.Grains.Find(call);

        private IBucketGrain Grain => Bucket.Grain;

        public async Task<Answer<LimiterDecision>> RunAsync(CancellationToken cancellationToken)
        {
            while (true)
            {
                var held = HoldAsync();
                await ((Task)held.WaitAsync(cancellationToken)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                var answer = cancellationToken.IsCancellationRequested && !held.IsCompleted
                    ? await LeaveAsync(held, cancellationToken).ConfigureAwait(false)
                    : await GoOnAsync(held, cancellationToken).ConfigureAwait(false);
                if (answer is { } final)
                {
                    return final;
                }
            }
        }

        /// <summary>Joins the queue or continues to wait in it, by one call that the grain may keep open.</summary>
        private async Task<WaitReply> HoldAsync()
        {
            if (buckets._calls.IsUnreachable(Bucket))
            {
                throw new SiloUnavailableException("The bucket's silo does not answer.");
            }

            var left = new TimeSpan(Math.Max(0, (_told is null ? endsAt : _toldAt) - Now));
            var hold = left < LongestHold ? left : LongestHold;
            var asking = _isJoined
                ? Grain.AwaitAsync(_ticket, CancellationToken.None)
                : Grain.WaitAsync(_ticket, call.Permits, left, call.Set.Version, call.Caller, CancellationToken.None);
            return await asking.AsTask()
                .WaitAsync(hold + buckets._timeout, buckets._calls.Time, CancellationToken.None).ConfigureAwait(false);
        }

        /// <returns>The final answer, or null to continue waiting.</returns>
        private async Task<Answer<LimiterDecision>?> GoOnAsync(Task<WaitReply> held, CancellationToken cancellationToken)
        {
            WaitReply waited;
            try
            {
                waited = await held.ConfigureAwait(false);
                Bucket.Learn(waited.Reply);
            }
            catch (Exception e)
            {
                var reason = buckets._calls.Explain(call.Rule.Id, e);
                buckets._calls.Check(Bucket, reason);
                var isWorthRepeating = IsWorthRepeating(CallFailures.Of(e)) && (_isJoined || !buckets._calls.IsClusterLost);
                return await FailAsync(reason, isWorthRepeating, cancellationToken).ConfigureAwait(false);
            }

            switch (waited.Status)
            {
                case WaitStatus.Answered when waited.Reply.Status == BucketStatus.Stale:
                    return await buckets._dispatcher.IsOutdatedAsync(call, waited.Reply.RulesVersion, cancellationToken).ConfigureAwait(false)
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
                    [new(told)], _toldAt - told.DelayTicks, buckets._time, buckets._clock, (_, _) => default, cancellationToken).ConfigureAwait(false);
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
            _failingSince = _failed++ == 0 ? buckets._calls.Time.GetTimestamp() : _failingSince;
            var now = Now;
            if (_told is { } told && now >= _toldAt)
            {
                return new(told.WhenDue(told.Grant.ValidAt));
            }

            if (_told is null
                && (!isWorthRepeating
                    || (now >= endsAt && buckets._calls.Time.GetElapsedTime(_failingSince) >= buckets._timeout)))
            {
                return Answer<LimiterDecision>.Failed(reason);
            }

            var pause = buckets._calls.PauseAfter(_failed);
            var left = new TimeSpan(_told is null ? pause.Ticks : _toldAt - now);
            await Task.Delay(left < pause ? left : pause, buckets._calls.Time, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return null;
        }

        /// <summary>Handles a cancelled caller. It leaves the queue, or receives its permits if they were already granted.</summary>
        private async Task<Answer<LimiterDecision>> LeaveAsync(Task<WaitReply> held, CancellationToken cancellationToken)
        {
            using var deadline = buckets._calls.Deadline(CancellationToken.None);
            for (var tries = 1; ; tries++)
            {
                if (await TryLeaveAsync(deadline.Token).ConfigureAwait(false))
                {
                    break;
                }

                // Either the permits were granted, and the open call returns them, or the call that joins the queue has not arrived yet.
                await ((Task)held.WaitAsync(buckets._calls.PauseAfter(tries), buckets._calls.Time, deadline.Token))
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (held.IsCompletedSuccessfully && IsOver(await held.ConfigureAwait(false), out var served))
                {
                    return served ?? throw new OperationCanceledException(cancellationToken);
                }

                if (deadline.Token.IsCancellationRequested)
                {
                    break;
                }

                held = held.IsCompleted ? HoldAsync() : held;
            }

            Forget(held);
            return _told is { } told && Now >= _toldAt
                ? new(told.WhenDue(told.Grant.ValidAt))
                : throw new OperationCanceledException(cancellationToken);
        }

        private async Task<bool> TryLeaveAsync(CancellationToken deadline)
        {
            try
            {
                return await Grain.LeaveAsync(_ticket, deadline).ConfigureAwait(false);
            }
            catch (Exception e)
            {
                // The owner removes the caller from the queue once no call asks for its ticket.
                buckets._calls.Explain(call.Rule.Id, e);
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

        private static void Forget(Task held) => _ = held.ContinueWith(
            static ended => _ = ended.Exception,
            CancellationToken.None,
            TaskContinuationOptions.OnlyOnFaulted | TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
    }
}
