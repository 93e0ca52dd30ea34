using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Failures;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>Finds the buckets that have paid for a request under a rule with an <see cref="Rule.Overflow"/>.</summary>
internal sealed class OverflowRefunds(IBuckets buckets, RequestMatcher matcher, MonotonicClock clock)
{
    /// <summary>Returns the parts that replace the refund to the first rule of a chain. Nothing changes yet.</summary>
    /// <exception cref="ArgumentException">No bucket knows the request, and the refund leaves the payer open.</exception>
    public async Task<List<RefundPart>> FindAsync(ThrottleRequest request, RefundPart head, CancellationToken cancellationToken)
    {
        var chain = new List<Traced>();
        var op = head.Op;
        var find = new FindRequestOp(op.Request, op.Id);
        for (BucketCall? next = head.Call; request.Id is not null && next is { } call; next = matcher.OverflowOf(call, request))
        {
            var part = new RefundPart(call, op with { Grant = op.Grant with { Permits = call.Permits } });
            var trace = await buckets.RunAsync(call.ToBucket(), find, cancellationToken).ConfigureAwait(false);
            if (!trace.IsAnswered)
            {
                return [head with { Error = ErrorOf(trace) }];
            }

            chain.Add(new(part, trace.Value));
        }

        var parts = Choose(chain);
        if (parts.Count > 0)
        {
            return parts;
        }

        var rule = head.Call.Rule;
        if (request.Rule is null && head.Call.MayOverflow)
        {
            throw new ArgumentException(
                $"Rule '{rule.Id}' overflows into '{rule.Overflow}', and no bucket knows which rule paid for this request. "
                + "Name the payer as the rule of the refund.",
                nameof(request));
        }

        if (clock.Now - op.Grant.ValidAt >= RequestId.DefaultLifetime.Ticks)
        {
            await CheckTargetsAreUnusedAsync(request, chain, cancellationToken).ConfigureAwait(false);
        }

        return [head];
    }

    /// <summary>The request may have named the first rule, too, so that name does not tell the payer.</summary>
    private async Task CheckTargetsAreUnusedAsync(ThrottleRequest request, List<Traced> chain, CancellationToken cancellationToken)
    {
        foreach (var target in chain.Skip(1).Select(one => one.Part.Call))
        {
            var standing = await buckets.RunAsync(target.ToBucket(), new StandingOp(), cancellationToken).ConfigureAwait(false);
            if (standing.Value is not { IsUsed: false })
            {
                throw new ArgumentException(
                    $"No bucket knows this request any more, and '{target.Rule.Id}' may have paid for it. If so, name that rule. "
                    + $"To give the permits to '{request.Rule}', send the present instant as 'at'.",
                    nameof(request));
            }
        }
    }

    /// <summary>Frees the id in the buckets that passed a request on, if its payer has cancelled it.</summary>
    /// <returns>The reason why the refund should be repeated, or null.</returns>
    public async Task<Failure?> FreeIdAsync(RefundPart paid, CancellationToken cancellationToken)
    {
        if (paid.PassedOnBy.Length == 0)
        {
            return null;
        }

        var find = new FindRequestOp(paid.Op.Request);
        var trace = await buckets.RunAsync(paid.Call.ToBucket(), find, cancellationToken).ConfigureAwait(false);
        var error = trace.Error;
        foreach (var (call, hold) in trace.Value.State == RequestState.Cancelled ? paid.PassedOnBy : [])
        {
            var cancel = new SettleOp(hold, Units: 0) { NeedsSecret = true };
            error ??= (await buckets.RunAsync(call.ToBucket(), cancel, cancellationToken).ConfigureAwait(false)).Error;
        }

        return error;
    }

    private static Failure ErrorOf(in Answer<RequestTrace> trace) => trace.Error ?? Failure.Of(FailureReason.RulesDiffer);

    /// <summary>An id can be used again, so a bucket that still counts the request goes before one that has ended it.</summary>
    private static List<RefundPart> Choose(List<Traced> chain)
    {
        var payer = chain.Find(one => one.Trace.IsGranted) ?? chain.Find(one => one.Trace.State == RequestState.Expired);

        // A refund may have reached the payer, and failed at the rule that has the excess.
        payer ??= chain.Exists(one => one.Trace.Excess > 0) ? chain.Find(one => one.Trace.State is not null) : null;
        if (payer is not null)
        {
            return Split(chain, payer);
        }

        var refunded = chain.FindAll(one => one.Trace.HasReceipt);
        var ended = refunded.Count > 0 ? refunded : chain.FindAll(one => one.Trace.State is not null);
        return ended.ConvertAll(one => PartOf(chain, one));
    }

    private static RefundPart PartOf(List<Traced> chain, Traced payer)
    {
        var passing = chain.TakeWhile(one => one != payer).Where(one => one.Trace.PassedOn != default);
        return payer.Part with { PassedOnBy = [.. passing.Select(one => (one.Part.Call, one.Trace.PassedOn))] };
    }

    /// <summary>The excess of a settlement was charged last, so it comes back first.</summary>
    private static List<RefundPart> Split(List<Traced> chain, Traced payer)
    {
        var parts = new List<RefundPart>();

        // The refund has this fraction left. Each rule has its own price.
        var left = 1L;
        var whole = 1L;
        foreach (var (part, trace) in chain.Skip(chain.IndexOf(payer) + 1).Reverse())
        {
            if (trace.Excess > 0 && part.Call.Permits > 0 && payer.Trace.State != RequestState.Open)
            {
                var share = ShareOf(part);
                parts.Add(part with { Op = part.Op with { Request = ChargeExcessOp.IdOf(part.Op.Request), AtMost = share } });
                left = Math.Max(0, share - trace.Excess);
                whole = part.Call.Permits;
            }
        }

        var own = PartOf(chain, payer);
        parts.Add(own with { Op = own.Op with { AtMost = ShareOf(own) } });
        return parts;

        long ShareOf(RefundPart part) => (long)((Int128)part.Call.Permits * left / whole);
    }

    private sealed record Traced(RefundPart Part, RequestTrace Trace);
}
