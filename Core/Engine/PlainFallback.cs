using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;

namespace Throttle.Core.Engine;

/// <summary>Asks a bucket that has no room for a request's id or wait again, without them.</summary>
/// <remarks>Otherwise a client could switch off a limit that fails open, by filling its own bucket.</remarks>
internal sealed class PlainFallback(AllOrNone allOrNone)
{
    public static bool IsNeeded(BucketRequests request) =>
        (request.Once is not null || request.MaxWaitTicks > 0) && Array.Exists(request.Answers, LacksRoom) && !request.IsStopped;

    /// <summary>Counts the request in those buckets. If one refuses it, all rules get their permits back.</summary>
    public async Task CountAsync(BucketRequests request)
    {
        var places = request.Where(place => LacksRoom(request.Answers[place]) && MayCount(request.Calls[place], request.Once));
        if (places.Count == 0)
        {
            return;
        }

        // Other buckets may have granted the request already, so it is too late for a cancellation.
        var plain = request.Only(places) with { Once = null, MaxWaitTicks = 0 };
        await allOrNone.AcquireAsync(plain, CancellationToken.None).ConfigureAwait(false);
        var isRefused = plain.IsRefused(Range.All);
        if (isRefused)
        {
            await (request.Chains?.ReturnAsync() ?? Task.CompletedTask).ConfigureAwait(false);
            var others = request.Where(place => request.Answers[place].IsGranted());
            await allOrNone.ReturnAsync(request, others, WithdrawCause.Refused).ConfigureAwait(false);
            await allOrNone.PeekAsync(request, others, isWithPermits: false, CancellationToken.None).ConfigureAwait(false);
        }

        // An allowed request keeps its error, which tells the caller that the id is not remembered.
        if (isRefused || request.Once is null)
        {
            request.CopyAnswers(plain.Answers, places);
        }
    }

    private static bool LacksRoom(Answer<LimiterDecision> answer) => answer.Error?.Reason == FailureReason.NoRoom;

    // Without its id, a hold could not be settled, a lease could not be returned, and a balance would pay for each repeat.
    private static bool MayCount(in BucketCall call, OnceRequest? once) =>
        once is not { Request.IsHold: true } && call.Rule.Limit is not (CreditsSpec or ConcurrencySpec);
}
