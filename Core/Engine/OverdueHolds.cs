using Throttle.Core.Failures;

namespace Throttle.Core.Engine;

/// <summary>Gives the permits of a late call back to a server, by the hold of its decision.</summary>
internal sealed class OverdueHolds(IThrottle throttle, TimeProvider time)
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    /// <summary>Cancels the hold of a late call. The buckets keep a payment that another call of the id shares.</summary>
    /// <param name="asked">The request as the user has made it. If it has no id, nobody else knows that of the decision.</param>
    /// <param name="decision">The decision of the call.</param>
    /// <param name="lateTicks">The time since its instant.</param>
    /// <returns>False if the call stays charged.</returns>
    public ValueTask<bool> TryReturnAsync(in ThrottleRequest asked, Decision decision, long lateTicks)
    {
        if (asked.Id is not { } id)
        {
            return TryCancelAsync(decision, keepsItsId: false, canRepeat: false);
        }

        // Only a repeat keeps a hold or a lease from ending during a new turn.
        var canRepeat = LateDecisions.CanRepeat(asked, lateTicks);
        var wouldEnd = !canRepeat && !decision.IsRepeated && (id.MayBeSettled || decision.Lease is not null);
        var hasPaid = decision.Rules.Any(LateDecisions.IsLasting);
        return hasPaid || wouldEnd ? TryCancelAsync(decision, keepsItsId: true, canRepeat) : new(false);
    }

    /// <summary>Frees the id under the rates, so that a repeat gets a new instant. A quota keeps an id that another call has.</summary>
    public async Task LeaveInstantAsync(Decision decision)
    {
        var timed = decision.Rules.Where(Lateness.IsTimed).Select(answer => answer.Rule.BucketsId).ToList();
        try
        {
            await TryReturnAsync(decision, timed.Contains).ConfigureAwait(false);
        }
        catch (FailureException)
        {
            // A repeat that gets the old instant expires too, and tries again.
        }
    }

    /// <summary>Returns quotas and credits first, so that a call which stays charged still has its other permits.</summary>
    /// <param name="decision">The decision of the call.</param>
    /// <param name="keepsItsId">Whether the call would ask again with the same id.</param>
    /// <param name="canRepeat">Whether a repeat of the id would pay once, whatever has come back.</param>
    /// <returns>False if the call may stay charged.</returns>
    private async ValueTask<bool> TryCancelAsync(Decision decision, bool keepsItsId, bool canRepeat)
    {
        var lasting = decision.Rules.Where(LateDecisions.IsLasting).Select(answer => answer.Rule.BucketsId).ToList();
        var isPaymentBack = false;
        try
        {
            isPaymentBack = lasting.Count == 0 || await TryReturnAsync(decision, lasting.Contains).ConfigureAwait(false);
            if (isPaymentBack)
            {
                // The other limits are soon whole again, so their permits may lapse.
                await TryReturnAsync(decision, rule => !lasting.Contains(rule)).ConfigureAwait(false);
            }

            return isPaymentBack;
        }
        catch (FailureException)
        {
            // The permits may have come back, so the call must ask again. A later return would also cancel a repeat of the id.
            if (!keepsItsId)
            {
                _ = ReturnLaterAsync(decision);
            }

            return isPaymentBack || !canRepeat;
        }
    }

    private async Task ReturnLaterAsync(Decision decision)
    {
        var startedAt = time.GetTimestamp();
        while (time.GetElapsedTime(startedAt) < RequestId.MaxLifetime)
        {
            await Task.Delay(RetryPause, time).ConfigureAwait(false);
            try
            {
                await TryReturnAsync(decision, _ => true).ConfigureAwait(false);
                return;
            }
            catch (FailureException)
            {
                // The outage lasts.
            }
            catch (ObjectDisposedException)
            {
                return;
            }
        }
    }

    /// <returns>Whether the server has confirmed that the permits of these rules came back.</returns>
    /// <exception cref="FailureException">The server or a bucket did not answer.</exception>
    private async Task<bool> TryReturnAsync(Decision decision, Predicate<string> isMeant)
    {
        if (decision.Hold is not { } whole || LeaseText.Only(whole, isMeant) is not { } hold)
        {
            return false;
        }

        RuleDecision[] rules = [.. decision.Rules.Where(answer => isMeant(answer.Rule.BucketsId))];
        try
        {
            return await throttle.ReturnAsync(Decision.OfOverdue(rules, hold, decision.At)).ConfigureAwait(false);
        }
        catch (Exception e) when (e is UnauthorizedAccessException or ArgumentException)
        {
            // The token is no longer valid, or the server is of version 0.4.0.
            return false;
        }
    }
}
