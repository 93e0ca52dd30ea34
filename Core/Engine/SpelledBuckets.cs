using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;

namespace Throttle.Core.Engine;

/// <summary>Chooses between the bucket of a request's own spelling and the shared one, by looking at them.</summary>
/// <remarks>A rule and its overflow targets pay under one key, so each look is at all of them.</remarks>
internal sealed class SpelledBuckets(IBuckets buckets, RequestMatcher matcher, ThrottleRequest request, CancellationToken cancellationToken)
{
    /// <summary>Whether the request asks for permits, so that it should go where it can get them.</summary>
    public bool NeedsPermits { get; init; }

    /// <summary>Returns the call with its final key, or the calls to both buckets.</summary>
    public async Task<Answer<BucketCall[]>> ChooseAsync(BucketCall open)
    {
        if (open.WrittenKey is not { } written)
        {
            return new([open]);
        }

        var shared = open with { WrittenKey = null };
        var own = matcher.Spellings.WithKey(shared, written);
        var isUsed = buckets.HaveOlderOwner ? new(true) : await IsUsedAsync(own).ConfigureAwait(false);
        if (!isUsed.IsAnswered)
        {
            var mayShare = !isUsed.IsStale && await MayShareAfterFailureAsync(shared).ConfigureAwait(false);
            return mayShare ? new([shared]) : isUsed.Without<BucketCall[]>();
        }

        if (!isUsed.Value)
        {
            return new([shared]);
        }

        var mayBeSeeded = !buckets.HaveOlderOwner && SeededKeys.MayInclude(own, shared.Key, request.Attributes);
        var payers = await FindPayersAsync([own, shared], findsAll: mayBeSeeded).ConfigureAwait(false);
        if (payers is not { IsAnswered: true, Value: [] })
        {
            return payers;
        }

        if (NeedsPermits && await NeedsBalanceOfAsync(shared, own).ConfigureAwait(false))
        {
            return new([shared]);
        }

        return new(mayBeSeeded ? await ChooseForSeededAsync(own, shared).ConfigureAwait(false) : [own]);
    }

    private static bool MayHaveBalance(BucketCall call) =>
        call.Set.ChainOf(call.Index).Any(index => call.Set.Rules[index].AllLimits.Any(limit => limit is CreditsSpec));

    private static bool HasFunds(Standing? standing) => standing is { IsUsed: true, Balance: not null, HasOnlyInitial: false };

    private static bool HasCredits(Standing? standing) => standing is { IsUsed: true, Balance: > 0 };

    private static bool IsKnown(RequestTrace trace) => trace.State is not null || trace.PassedOn != default || trace.HasReceipt;

    private Task<Answer<bool>> IsUsedAsync(BucketCall call) => AnyAsync(call, new StandingOp(), standing => standing is { IsUsed: true });

    /// <summary>
    /// While the store is down, a new spelling must not pass a shared bucket that is in memory. But a repeat must not pay twice.
    /// </summary>
    private async Task<bool> MayShareAfterFailureAsync(BucketCall shared)
    {
        if (request.Id is not null && MayHaveBalance(shared))
        {
            return false;
        }

        var isUsed = await IsUsedAsync(shared).ConfigureAwait(false);
        return isUsed.Value;
    }

    /// <summary>Returns the first call whose bucket knows the request's id, or all such calls, or the failure to ask.</summary>
    private async Task<Answer<BucketCall[]>> FindPayersAsync(BucketCall[] calls, bool findsAll)
    {
        if (request.Id is not { } id)
        {
            return new([]);
        }

        var receipt = id.IsOfRefund ? RequestNote.ReceiptId("refund", id.Text) : default;
        var find = new FindRequestOp(RequestNote.IdOf(id.Text), receipt);
        var payers = new List<BucketCall>();
        foreach (var call in calls.TakeWhile(_ => findsAll || payers.Count == 0))
        {
            var isKnown = await AnyAsync(call, find, IsKnown).ConfigureAwait(false);
            if (!isKnown.IsAnswered)
            {
                return isKnown.Without<BucketCall[]>();
            }

            if (isKnown.Value)
            {
                payers.Add(call);
            }
        }

        return new([.. payers]);
    }

    /// <summary>Chooses so that a client gains nothing by one of the <see cref="SeededKeys"/>, and never pays from two balances.</summary>
    private async Task<BucketCall[]> ChooseForSeededAsync(BucketCall own, BucketCall shared)
    {
        if (!MayHaveBalance(own))
        {
            return [own, shared];
        }

        // No client can make a credit or a debt, and a refusal gives it nothing.
        var hasFunds = await AnyAsync(own, new StandingOp(), HasFunds).ConfigureAwait(false);
        if (hasFunds is not { IsAnswered: true, Value: false } || await LacksPermitsAsync(own).ConfigureAwait(false))
        {
            return [own];
        }

        // The shared key has the initial credits, too. With an id, a settlement may charge the balance later.
        if (own.Rule.Limit is CreditsSpec || request.Id is not null)
        {
            return [shared];
        }

        var quota = await buckets.RunAsync(own, new PeekOp(own.Permits), cancellationToken).ConfigureAwait(false);
        return quota is { IsAnswered: true, Value.IsAllowed: true } ? [own, shared] : [shared];
    }

    /// <summary>A spent bucket of the request's spelling must not keep a customer from the credits under the shared key.</summary>
    private async Task<bool> NeedsBalanceOfAsync(BucketCall shared, BucketCall own)
    {
        if (!MayHaveBalance(shared) || !await LacksPermitsAsync(own).ConfigureAwait(false))
        {
            return false;
        }

        var hasCredits = await AnyAsync(shared, new StandingOp(), HasCredits).ConfigureAwait(false);
        return hasCredits.Value;
    }

    private async Task<bool> LacksPermitsAsync(BucketCall head)
    {
        BucketCall? next = head;
        while (next is { } call)
        {
            var level = await buckets.RunAsync(call, new PeekOp(call.Permits), cancellationToken).ConfigureAwait(false);
            if (level is not { IsAnswered: true, Value: { IsAllowed: false, IsPaused: false } } || !call.Rule.Limit.HasBuckets)
            {
                return false;
            }

            next = matcher.OverflowOf(call, request);
        }

        return true;
    }

    /// <summary>Whether the result of an operation passes a test under the rule of a call, or under one of its targets.</summary>
    private async Task<Answer<bool>> AnyAsync<TResult>(BucketCall call, IBucketOp<TResult> op, Predicate<TResult?> test)
    {
        foreach (var index in call.Set.ChainOf(call.Index))
        {
            var bucket = new BucketCall(call.Set, index, call.Key, 0).By(null);
            var answer = await buckets.RunAsync(bucket, op, cancellationToken).ConfigureAwait(false);
            if (!answer.IsAnswered)
            {
                return answer.Without<bool>();
            }

            if (test(answer.Value))
            {
                return new(true);
            }
        }

        return new(false);
    }
}
