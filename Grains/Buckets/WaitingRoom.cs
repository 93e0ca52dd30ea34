using Throttle.Core.Buckets;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Buckets;

/// <summary>
/// The callers that wait for one bucket, with an open call or between two calls. The bucket keeps the order of the queue, and this class
/// keeps the calls. It exists only while callers wait.
/// </summary>
/// <param name="grain">The bucket's grain.</param>
internal sealed class WaitingRoom(BucketGrain grain)
{
    // Both times are real times, like the time-outs of calls.
    private static readonly TimeSpan Slice = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LongestUnasked = TimeSpan.FromSeconds(30);

    private readonly Dictionary<Guid, WaitPlace> _places = [];
    private readonly CancellationTokenSource _ending = CancellationTokenSource.CreateLinkedTokenSource(grain.Context.Silo.Draining);

    // Whether a caller has no open call and may not return, so that the places must be checked.
    private bool _hasUnasked;
    private bool _hasEnded;

    /// <summary>The instant of the next check of the places; <see cref="Ticks.Never"/> if every caller has an open call.</summary>
    public long LookAt => _hasUnasked ? grain.Now + LongestUnasked.Ticks : Ticks.Never;

    public WaitPlace? Find(Guid ticket) => _places.GetValueOrDefault(ticket);

    /// <summary>Answers a caller at once, or gives it a place and keeps its call open.</summary>
    public static async ValueTask<WaitReply> WaitAsync(
        BucketGrain grain, Guid ticket, long permits, long maxWaitTicks, CancellationToken cancellationToken)
    {
        // A second call with the same ticket may have arrived while the bucket was prepared.
        if (grain.Room?.Find(ticket) is { } known)
        {
            return await grain.Room.HoldAsync(known, cancellationToken);
        }

        var (reply, waiter) = await new BucketAnswers(grain).WaitAsync(permits, maxWaitTicks, cancellationToken);
        if (waiter is null)
        {
            return new(WaitStatus.Answered, reply);
        }

        var room = grain.Room ??= Open(grain);
        return await room.HoldAsync(room.Join(ticket, waiter), cancellationToken);
    }

    /// <summary>Keeps a call open until its caller gets an answer, the time slice ends, or the silo stops.</summary>
    public async ValueTask<WaitReply> HoldAsync(WaitPlace place, CancellationToken cancellationToken)
    {
        var reply = await HoldPlaceAsync(place, cancellationToken);
        CloseIfEmpty();
        return reply;
    }

    private static WaitingRoom Open(BucketGrain grain)
    {
        var room = grain.Room = new(grain);
        grain.UpdateFollowing();
        if (!grain.Binding.IsPresent(0))
        {
            // New rules may have arrived after this call's check, before the bucket was registered for them.
            grain.GrainContext.Scheduler.QueueAction(grain.FollowRules);
        }

        return room;
    }

    private WaitPlace Join(Guid ticket, BucketWaiter waiter)
    {
        var place = new WaitPlace(ticket, waiter, grain.Context.Silo.RealTime);
        _places.Add(ticket, place);
        place.Answer = AnswerAsync(place);
        return place;
    }

    private async ValueTask<WaitReply> HoldPlaceAsync(WaitPlace place, CancellationToken cancellationToken)
    {
        // All waits may have ended since the place was found.
        var ended = _hasEnded ? new(canceled: true) : _ending.Token;
        place.Hold();
        try
        {
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, ended);
            await ((Task)place.Answer)
                .WaitAsync(Slice, grain.Context.Silo.RealTime, ending.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
        finally
        {
            place.LetGo();
        }

        if (cancellationToken.IsCancellationRequested && place.Holders == 0)
        {
            Leave(place);
        }

        cancellationToken.ThrowIfCancellationRequested();
        if (!place.Answer.IsCompleted)
        {
            ExpectBack();
            return StillWaiting(place);
        }

        if (place.Answer.IsCanceled)
        {
            return new(WaitStatus.Left, default);
        }

        _places.Remove(place.Ticket);
        return new(WaitStatus.Answered, await place.Answer);
    }

    /// <summary>Removes a caller that has left, or that is not expected to return.</summary>
    /// <returns>Whether the caller's permits were given back.</returns>
    public bool Leave(WaitPlace place)
    {
        if (place.HasLeft || grain.Bucket is not { } present)
        {
            return place.HasLeft;
        }

        var now = grain.Now;
        var hadLease = place.Answer.IsCompletedSuccessfully
            && place.Waiter.IsInLine
            && place.Answer.Result is { Status: BucketStatus.Answered, IsAllowed: true };
        place.HasLeft = hadLease
            ? present.Return(place.Answer.Result.Grant, now)
            : present.Leave(place.Waiter, now, CancellationToken.None);
        if (hadLease)
        {
            place.Answer = Task.FromCanceled<BucketReply>(new(canceled: true));
        }

        // Keep the place for a while, so that a repeated call to leave gets the same answer.
        ExpectBack();
        grain.Touch();
        return place.HasLeft;
    }

    /// <summary>Removes callers whose last call ended so long ago that they will not return.</summary>
    public void GiveUpUnasked()
    {
        _hasUnasked = _places.Values.Any(place => place.Holders == 0);
        foreach (var place in _places.Values.Where(place => place.Holders == 0 && place.Unasked >= LongestUnasked).ToArray())
        {
            Leave(place);
            _places.Remove(place.Ticket);
        }

        CloseIfEmpty();
    }

    /// <summary>
    /// Sends callers without permits away, because the rule was removed or has another algorithm. They then ask again by the current rules.
    /// </summary>
    public void SendLineAway()
    {
        foreach (var place in _places.Values.Where(place => place.Waiter.IsInLine && !place.Answer.IsCompleted).ToArray())
        {
            if (grain.Bucket?.Leave(place.Waiter, grain.Now, CancellationToken.None) == true)
            {
                place.Answer = Task.FromResult(BucketReply.Stale(grain.RulesVersion));
            }
        }
    }

    /// <summary>
    /// Ends all waits, and callers ask again. A caller that knows the instant of its permits keeps them, whatever happens to the bucket, so
    /// they are counted now.
    /// </summary>
    public void Close()
    {
        grain.Room = null;
        grain.UpdateFollowing();
        foreach (var place in _places.Values.Where(place => place.IsPromised && !place.Answer.IsCompleted))
        {
            place.IsCounted = true;
            grain.Region.CountGranted(grain.Rule, place.Waiter.Decision, grain.Now);
        }

        _hasEnded = true;
        _ending.Cancel();
        _ending.Dispose();
    }

    private void CloseIfEmpty()
    {
        if (!_hasEnded && _places.Count == 0)
        {
            Close();
        }
    }

    /// <summary>Returns the answer for a waiting caller, which does not depend on the number of its calls.</summary>
    private async Task<BucketReply> AnswerAsync(WaitPlace place)
    {
        var waiter = place.Waiter;
        if (!waiter.IsInLine && await grain.Persistence.ConfirmAsync([PendingChange.Of(grain.Bucket!, waiter.Decision.Grant, waiter)], default) is { } refusal)
        {
            return BucketReply.Failed(refusal, grain.RulesVersion);
        }

        place.IsPromised = !waiter.IsInLine;
        var answer = await waiter.Task;
        if (answer.IsStale)
        {
            return BucketReply.Stale(grain.RulesVersion);
        }

        if (waiter.IsInLine && answer.Value is { IsAllowed: true, Grant.Permits: > 0 } && await EnsureLeaseDurableAsync(answer.Value) is { } error)
        {
            return BucketReply.Failed(error, grain.RulesVersion);
        }

        if (!place.IsCounted)
        {
            grain.Region.CountGranted(grain.Rule, answer.Value, grain.Now);
        }

        return new(answer.Value, grain.RulesVersion);
    }

    private async Task<Failure?> EnsureLeaseDurableAsync(LimiterDecision lease)
    {
        var now = grain.Now;
        grain.DelayDeactivation(now, lease.ResetAfterTicks);
        grain.Touch();
        return grain.Bucket is { } bucket ? await grain.Persistence.ConfirmAsync([PendingChange.Of(bucket, lease.Grant)], default) : null;
    }

    private WaitReply StillWaiting(WaitPlace place)
    {
        var said = place.Waiter.Decision;
        if (!place.IsPromised)
        {
            return new(WaitStatus.InLine, new(said, grain.RulesVersion, grain.Context.Silo.Owner));
        }

        var dueAt = place.Waiter.DueAt;
        var left = Math.Max(0, dueAt - grain.Now);
        var stands = LimiterDecision.Allowed(
            said.Limit,
            said.Remaining,
            left,
            Math.Max(0, said.ResetAfterTicks - Math.Max(0, said.DelayTicks - left)),
            said.Grant with { ValidAt = dueAt });
        return new(WaitStatus.Waiting, new(stands, grain.RulesVersion, grain.Context.Silo.Owner));
    }

    private void ExpectBack()
    {
        _hasUnasked = true;
        grain.Arm();
    }
}
