using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>Asks the buckets of one request one after the other, because it has an id or waits for a lease.</summary>
internal sealed class InTurnAcquisition(IBuckets buckets, MonotonicClock clock, AllOrNone allOrNone, BucketRequests all)
{
    // A lease is renewed once this part of its time has passed.
    private const int PartsOfLease = 10;

    /// <summary>Answers one request step by step. Leases come first, so that their caller holds no other permits while it waits.</summary>
    public async ValueTask RunAsync(CancellationToken cancellationToken)
    {
        var order = all.PlacesOf(Range.All);
        var leases = 0;
        if (all.Once is null || AllOrNone.WaitsForLeases(all.Calls, all.MaxWaitTicks))
        {
            order = [.. order.OrderBy(i => RankOf(all.Calls[i]))];
            leases = all.Calls.Count(call => call.IsLeased);
            if (await IsRefusedAsync(order[leases..], cancellationToken).ConfigureAwait(false))
            {
                return;
            }
        }

        var isGranted = await TakeAllAsync(order, leases, cancellationToken).ConfigureAwait(false);
        if (isGranted && leases > 1 && all.MaxWaitTicks > 0 && !await RenewAsync(order[..(leases - 1)]).ConfigureAwait(false))
        {
            await allOrNone.ReturnAsync(all, order).ConfigureAwait(false);
            all.Answers[order[0]] = Answer<LimiterDecision>.Stale;
        }
    }

    /// <summary>
    /// A caller holds its first lease while it waits for the next, so the one that fewest others need comes first. All callers must have
    /// the same order, whatever their plans and costs.
    /// </summary>
    private static (bool IsOther, int Width, long Places) RankOf(in BucketCall call)
    {
        var rule = call.Set.Rules[call.Index];
        return call.IsLeased ? (false, -rule.Key.Count, rule.Limit.Quota.Permits) : (true, 0, 0);
    }

    /// <returns>Whether all buckets have granted the request. If not, it holds nothing.</returns>
    private async ValueTask<bool> TakeAllAsync(List<int> order, int leases, CancellationToken cancellationToken)
    {
        for (int done = 0, count; done < order.Count; done += count)
        {
            count = all.Once is null && done >= leases ? order.Count - done : 1;
            var step = order.GetRange(done, count);
            try
            {
                await TakeAsync(step, cancellationToken).ConfigureAwait(false);
            }
            catch
            {
                await allOrNone.ReturnAsync(all, order[..done]).ConfigureAwait(false);
                throw;
            }

            if (step.Exists(all.Stops))
            {
                var cause = step.Exists(all.IsRefusal) ? WithdrawCause.Refused : WithdrawCause.Failed;
                await allOrNone.ReturnAsync(all, order[..done], cause).ConfigureAwait(false);
                await ShowOthersAsync(step, unasked: order[(done + count)..], cancellationToken).ConfigureAwait(false);
                return false;
            }
        }

        return true;
    }

    private async ValueTask TakeAsync(List<int> step, CancellationToken cancellationToken)
    {
        var first = all.Calls[step[0]];
        var maxWaitTicks = WaitLeft(first);
        if (all is { Once: { } once, BookedFor: > 0 })
        {
            var taking = once.AcquireAheadAsync(first, all.TicksUntilBooked(clock.Now), maxWaitTicks, cancellationToken);
            all.Answers[step[0]] = await taking.ConfigureAwait(false);
            return;
        }

        if (all.Once is not null || first.IsLeased)
        {
            all.Answers[step[0]] = await (all.Once?.AcquireAsync(first, maxWaitTicks, cancellationToken)
                ?? buckets.AcquireAsync(first, maxWaitTicks, waitUntilDue: true, cancellationToken)).ConfigureAwait(false);
            return;
        }

        var together = all.Only(step) with { MaxWaitTicks = maxWaitTicks };
        await allOrNone.AcquireAtOnceAsync(together, cancellationToken).ConfigureAwait(false);
        all.CopyAnswers(together.Answers, step);
    }

    /// <summary>A paused bucket must see that a caller can wait, even if its time has run out; see <see cref="Pause"/>.</summary>
    private long WaitLeft(in BucketCall call) =>
        all.MaxWaitTicks == 0 ? 0 : Math.Max(call.IsLeased ? 0 : Pause.ShortestWaitTicks, all.From(clock.Now).MaxWaitTicks);

    /// <summary>Renews the leases that a caller has held while it waited for another one.</summary>
    /// <returns>False if one has ended meanwhile.</returns>
    private async Task<bool> RenewAsync(List<int> places)
    {
        var waited = clock.Now - all.AskedAt;
        var aged = places.Where(place => all.PermitsOf(place) > 0 && waited > all.Calls[place].Rule.Limit.RefillTicks / PartsOfLease);
        foreach (var place in aged)
        {
            var granted = all.Answers[place].Value;
            var renewal = new RenewOp(granted.Grant.LeaseId);
            var renewed = await buckets.RunAsync(all.Calls[place], renewal, CancellationToken.None).ConfigureAwait(false);
            if (renewed.Value is { } endsAt)
            {
                all.Answers[place] = new(granted.With(granted.Grant with { ExpiresAt = endsAt }));
            }
            else if (renewed.IsAnswered)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Whether a rule without leases refuses already, so that waiting for leases is pointless.</summary>
    private async Task<bool> IsRefusedAsync(List<int> others, CancellationToken cancellationToken)
    {
        await allOrNone.PeekAsync(all, all.PlacesOf(Range.All), isWithPermits: true, cancellationToken).ConfigureAwait(false);
        if (!others.Exists(all.Stops))
        {
            return false;
        }

        await allOrNone.ShowLevelsAsync(all, cancellationToken).ConfigureAwait(false);
        return true;
    }

    /// <summary>Completes the answers after a step has stopped the request. A later rule may refuse it for longer.</summary>
    private async Task ShowOthersAsync(List<int> step, List<int> unasked, CancellationToken cancellationToken)
    {
        var final = step.FindAll(all.Stops);
        if (step.Exists(all.IsRefusal))
        {
            await allOrNone.PeekAsync(all, unasked, isWithPermits: true, cancellationToken).ConfigureAwait(false);
            final.AddRange(unasked.Where(i => !all.Answers[i].IsGranted()));
        }

        await allOrNone.PeekAsync(all, all.Where(i => !final.Contains(i)), isWithPermits: false, cancellationToken).ConfigureAwait(false);
    }
}
