using Throttle.Core.Limiters;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Usage;

namespace Throttle.Grains.Buckets;

/// <summary>
/// The callers that wait for one bucket, with an open call or between two calls. The bucket keeps their order, and this class keeps their calls.
/// It exists only while callers wait.
/// </summary>
/// <remarks>
/// A grain cannot see that the caller of an open call has crashed. So an engine fetches its lease with a new call. If it does not,
/// all callers in line must call again, and those that stay away lose their places together.
/// </remarks>
internal sealed class WaitQueue(BucketOwner owner)
{
    // These are real times, like the time-outs of calls.
    private static readonly TimeSpan LongestCall = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan CallWhileClosing = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan LongestAbsence = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan BetweenLeaseChecks = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan AbsenceBeforeRollCall = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongestAbsenceFromLine = TimeSpan.FromSeconds(3);

    private readonly Dictionary<Guid, WaitPlace> _places = [];
    private readonly CancellationTokenSource _closing = CancellationTokenSource.CreateLinkedTokenSource(owner.Context.Silo.Draining);

    // Whether a caller has no open call and may not return, so that the places must be checked.
    private bool _hasAbsent;
    private bool _isWatchingLeases;

    public bool IsEmpty => _places.Count == 0;

    private TimeProvider RealTime => owner.Context.Silo.RealTime;

    /// <summary>Answers a caller at once, or gives it a place and keeps its call open.</summary>
    public static Task<WaitReply> WaitAsync(
        BucketOwner owner, BucketTransaction transaction, Guid ticket, long permits, long maxWaitTicks, DirectWait? direct,
        CancellationToken cancellationToken)
    {
        // A second call with the same ticket may have arrived while the bucket was loaded.
        if (owner.WaitQueue?.Find(ticket) is not { } place)
        {
            if (transaction.CheckRoom(new(permits, maxWaitTicks)) is { } noRoom)
            {
                return Task.FromResult(new WaitReply(WaitStatus.Answered, noRoom));
            }

            var waiter = transaction.Bucket.Wait(permits, transaction.Now, maxWaitTicks);
            if (waiter is { IsInLine: false, Decision: not { IsAllowed: true, DelayTicks: > 0 } })
            {
                transaction.StoreBeforeAnswer(waiter.Decision.Grant);
                return Task.FromResult(new WaitReply(WaitStatus.Answered, transaction.Reply(waiter.Decision)));
            }

            var queue = owner.WaitQueue ??= new(owner);
            place = queue._places[ticket] = new(ticket, waiter) { Direct = direct };
            place.Answer = queue.AnswerAsync(place);
        }

        return owner.WaitQueue.KeepOpenAsync(place, cancellationToken);
    }

    public WaitPlace? Find(Guid ticket) => _places.GetValueOrDefault(ticket);

    /// <summary>Returns the instant at which to call <see cref="RemoveAbsentCallers"/>.</summary>
    public long CheckAt(long now) => _hasAbsent ? now + LongestAbsence.Ticks : Ticks.Never;

    /// <summary>Keeps a call open until its caller gets an answer, the call has lasted long enough, or the queue closes.</summary>
    public async Task<WaitReply> KeepOpenAsync(WaitPlace place, CancellationToken cancellationToken)
    {
        place.OpenCalls++;
        var isFetch = place.Answer.IsCompleted;

        // A caller asks again at once. If that call ended at once, too, it would flood a silo that stops.
        var isClosing = _closing.IsCancellationRequested;
        using (var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, isClosing ? default : _closing.Token))
        {
            place.LatestCall = ending;
            await ((Task)place.Answer)
                .WaitAsync(isClosing ? CallWhileClosing : LongestCall, RealTime, ending.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            place.LatestCall = place.LatestCall == ending ? null : place.LatestCall;
        }

        return EndCall(place, isFetch, cancellationToken);
    }

    /// <summary>Removes a caller that has left, or that is not expected to return.</summary>
    /// <returns>Whether the caller's permits were given back.</returns>
    public bool Leave(WaitPlace place)
    {
        using var turn = owner.Enter();
        if (place.HasLeft || owner.Durable.Bucket is not { } bucket)
        {
            return place.HasLeft;
        }

        if (place.Lease is { } lease)
        {
            (place.HasLeft, place.Answer) = (bucket.Return(lease, turn.Now), Task.FromCanceled<BucketReply>(new(canceled: true)));
        }
        else
        {
            place.HasLeft = bucket.Leave(place.Waiter, turn.Now, CancellationToken.None);
        }

        // The place stays for a while, so that a repeated call to leave gets the same answer.
        _hasAbsent = true;
        owner.Durable.Storage?.Touch(turn.Now);
        return place.HasLeft;
    }

    /// <summary>Removes callers whose last call ended so long ago that they will not return.</summary>
    public void RemoveAbsentCallers()
    {
        _hasAbsent = _places.Values.Any(place => place.OpenCalls == 0);
        Remove(place => IsAbsent(place, LongestAbsence));
    }

    /// <summary>Sends callers without permits away, because the rule was removed or the key is erased. They then ask again.</summary>
    public void SendLineAway()
    {
        foreach (var place in _places.Values.Where(place => place.Waiter.IsInLine && !place.Answer.IsCompleted).ToArray())
        {
            if (owner.Durable.Bucket!.Leave(place.Waiter, owner.Now, CancellationToken.None))
            {
                place.Answer = Task.FromResult(BucketReply.Stale(owner.Key.Version));
            }
        }
    }

    /// <summary>Ends all open calls, because Orleans ends an activation only after them. The callers keep their places.</summary>
    public void EndCalls() => _closing.Cancel();

    /// <summary>
    /// Ends all open calls, and callers ask again. A caller that knows the instant of its permits keeps them, whatever happens to the bucket, so
    /// they are counted now.
    /// </summary>
    public void Close()
    {
        foreach (var place in _places.Values.Where(place => place.IsPromised && !place.Answer.IsCompleted))
        {
            Count(place, place.Waiter.Decision);
        }

        // A direct caller that has not fetched its answer yet uses its promise, too.
        foreach (var place in _places.Values.Where(place => place is { Direct: not null, IsPromised: true, HasLeft: false }))
        {
            var promise = new BucketReply(place.Waiter.Decision, owner.Key.Version);
            place.Direct!.Count(new(WaitStatus.Answered, place.Answer.IsCompletedSuccessfully ? place.Answer.Result : promise));
        }

        // The next owner does not know their tickets.
        Remove(place => place is { Waiter.IsInLine: true, OpenCalls: 0 });
        _closing.Cancel();
        _closing.Dispose();
    }

    /// <summary>Returns the answer for a waiting caller, which does not depend on the number of its calls.</summary>
    private async Task<BucketReply> AnswerAsync(WaitPlace place)
    {
        // A reservation is stored when it is made, and a lease when it is granted.
        var waiter = place.Waiter;
        if (!waiter.IsInLine && await owner.Durable.ConfirmAsync(waiter.Decision.Grant, waiter) is { } refusal)
        {
            return BucketReply.Failed(refusal, owner.Key.Version);
        }

        place.IsPromised = !waiter.IsInLine;
        var answer = await waiter.Task;
        if (answer.IsStale)
        {
            return BucketReply.Stale(owner.Key.Version);
        }

        if (waiter.IsInLine && answer.Value.Grant.Permits > 0 && await owner.Durable.ConfirmAsync(answer.Value.Grant) is { } error)
        {
            return BucketReply.Failed(error, owner.Key.Version);
        }

        Count(place, answer.Value);
        if (place.MustFetchLease && answer.Value.IsAllowed && !_isWatchingLeases && !_closing.IsCancellationRequested)
        {
            WatchLeasesAsync().Ignore();
        }

        return owner.Context.Number(owner.Activation.Id, new(answer.Value, owner.Key.Version));
    }

    /// <summary>Runs for as long as leases wait for their callers.</summary>
    private async Task WatchLeasesAsync()
    {
        var closing = _closing.Token;
        _isWatchingLeases = true;
        while (_isWatchingLeases)
        {
            await Task.Delay(BetweenLeaseChecks, RealTime, closing);
            closing.ThrowIfCancellationRequested();
            _isWatchingLeases = CheckLeases();
        }
    }

    /// <returns>Whether a lease still waits for its caller.</returns>
    private bool CheckLeases()
    {
        using var turn = owner.Enter();
        var line = _places.Values.Where(place => place.MustFetchLease).ToList();
        if (line.Exists(place => place.Lease is not null && IsAbsent(place, AbsenceBeforeRollCall)))
        {
            Remove(place => place.MustFetchLease && IsAbsent(place, LongestAbsenceFromLine));
            line.ForEach(place => place.LatestCall?.Cancel());
        }

        return line.Exists(place => place.Lease is not null);
    }

    private bool IsAbsent(WaitPlace place, TimeSpan atLeast) =>
        place.OpenCalls == 0 && RealTime.GetElapsedTime(place.LastCallAt) >= atLeast;

    /// <summary>Begins at the end of the line, so that no returned lease goes to a caller that is removed, too.</summary>
    private void Remove(Func<WaitPlace, bool> isGone)
    {
        foreach (var place in _places.Values.Where(isGone).OrderByDescending(place => place.Waiter.Number))
        {
            // A lease that is being stored can go back only afterwards.
            var isBeingStored = !Leave(place) && place is { Waiter.IsInLine: true, Answer.IsCompleted: false };
            if (!isBeingStored)
            {
                _places.Remove(place.Ticket);
            }
        }
    }

    private WaitReply EndCall(WaitPlace place, bool isFetch, CancellationToken cancellationToken)
    {
        using var turn = owner.Enter();
        (place.OpenCalls, place.LastCallAt) = (place.OpenCalls - 1, RealTime.GetTimestamp());
        if (cancellationToken.IsCancellationRequested && place.OpenCalls == 0)
        {
            Leave(place);
        }

        cancellationToken.ThrowIfCancellationRequested();
        var mustFetch = !isFetch && place is { MustFetchLease: true, Lease: not null } && !_closing.IsCancellationRequested;
        if (!place.Answer.IsCompleted || mustFetch)
        {
            _hasAbsent = true;
            return StillWaiting(place, turn.Now);
        }

        if (place.Answer.IsCanceled)
        {
            return new(WaitStatus.Left, default);
        }

        _places.Remove(place.Ticket);
        return new(WaitStatus.Answered, place.Answer.Result);
    }

    private void Count(WaitPlace place, in LimiterDecision decision)
    {
        RegionShare.Count(owner, place.IsCounted ? 0 : decision.Grant.Permits, decision.ResetAfterTicks);
        place.IsCounted = true;
    }

    private WaitReply StillWaiting(WaitPlace place, long now)
    {
        var decision = place.Waiter.Decision;
        if (place.IsPromised)
        {
            var left = Math.Max(0, place.Waiter.DueAt - now);
            var resetAfter = Math.Max(0, decision.ResetAfterTicks - Math.Max(0, decision.DelayTicks - left));
            decision = LimiterDecision.Allowed(decision.Limit, decision.Remaining, left, resetAfter, decision.Grant with { ValidAt = place.Waiter.DueAt });
        }

        return new(place.IsPromised ? WaitStatus.Waiting : WaitStatus.InLine, new(decision, owner.Key.Version, owner.Context.Silo.Owner));
    }
}
