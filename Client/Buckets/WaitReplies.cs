using Throttle.Core.Engine;
using Throttle.Core.Limiters;
using Throttle.Grains.Interfaces;

namespace Throttle.Client.Buckets;

/// <summary>
/// The replies to the calls of one waiting caller. A bucket forgets a ticket that it has answered, so a call that was repeated after a
/// late reply can take permits again. The caller keeps one grant at most.
/// </summary>
internal sealed class WaitReplies(Dispatcher dispatcher, BucketCall call)
{
    private readonly List<Task<WaitReply>> _replies = [];

    public Guid Ticket { get; } = Guid.NewGuid();

    public void Add(Task<WaitReply> reply)
    {
        _replies.RemoveAll(BroughtNothing);
        _replies.Add(reply);
        reply.Ignore();
    }

    /// <summary>Returns all other grants, as their replies come. Call it once, at the end of the wait.</summary>
    /// <param name="kept">The grant that the caller has; empty for none.</param>
    /// <param name="failsOpen">Whether the caller goes without a grant. The first late grant then stays counted.</param>
    public void ReturnOthers(Grant kept, bool failsOpen)
    {
        var keptReplies = _replies.RemoveAll(reply => GrantedBy(reply)?.Grant == kept);

        // A caller with a reservation can go before its last reply comes. That reply may bring the same permits with another instant.
        if (kept.Permits > 0 && keptReplies == 0)
        {
            return;
        }

        _replies.RemoveAll(BroughtNothing);
        if (_replies.Count > 0 && LateGrants.IsWorthReturning(call))
        {
            dispatcher.Ops.Pending.Add(ReturnOthersAsync(kept, failsOpen));
        }
    }

    private static bool BroughtNothing(Task<WaitReply> reply) => reply.IsCompleted && GrantedBy(reply) is null;

    private static LimiterDecision? GrantedBy(Task<WaitReply> reply) =>
        reply is { IsCompletedSuccessfully: true, Result: { Status: WaitStatus.Answered, Reply.Permits: > 0 } waited }
            ? waited.Reply.ToAnswer().Value
            : null;

    private async Task ReturnOthersAsync(Grant kept, bool failsOpen)
    {
        // Two calls that have waited at the same place bring the same grant.
        HashSet<Grant> seen = [kept];
        var bucket = dispatcher.Grains.Find(call);
        while (_replies.Count > 0)
        {
            var reply = await Task.WhenAny(_replies).ConfigureAwait(false);
            _replies.Remove(reply);
            if (reply is { IsCompletedSuccessfully: true, Result.Status: WaitStatus.Waiting or WaitStatus.InLine })
            {
                bucket.Grain.LeaveAsync(Ticket, CancellationToken.None).AsTask().Ignore();
            }

            if (GrantedBy(reply) is not { } granted || !seen.Add(granted.Grant))
            {
                continue;
            }

            if (!failsOpen)
            {
                await dispatcher.Late.ReturnAsync(bucket, call, granted).ConfigureAwait(false);
            }

            failsOpen = false;
        }
    }
}
