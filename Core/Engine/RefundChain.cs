using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Failures;

namespace Throttle.Core.Engine;

/// <summary>A rule that matches a refund, followed by the rules that may have paid in its place.</summary>
internal sealed class RefundChain(RefundPart head, List<RefundLink> links)
{
    /// <summary>The refund to the first rule.</summary>
    public RefundPart Head => head;

    public RefundLink First => links[0];

    public IEnumerable<RefundLink> Targets => links.Skip(1);

    /// <summary>The reason why a bucket could not be read, or null.</summary>
    public Failure? Error { get; init; }

    public RefundLink? FindTarget(string? ruleId) => Targets.FirstOrDefault(target => target.RuleId == ruleId);

    /// <summary>Returns the bucket that remembers that it has paid; null if there is none.</summary>
    /// <remarks>An id can be used again, so a bucket that still counts the request goes before one that has ended it.</remarks>
    public RefundLink? FindPayer() =>
        links.Find(one => one.Trace.IsGranted) ?? links.Find(one => one.Trace.State == RequestState.Expired);

    /// <summary>Whether the payer still awaits the refund of a request so old that a rule before it may have forgotten it.</summary>
    public bool MayHideAnotherPayer() =>
        FindPayer() is { Trace: { State: RequestState.Expired, HasReceipt: false } } payer
        && links.TakeWhile(one => one != payer).Any(one => !one.HasPassedOn);

    /// <summary>Returns the parts of the buckets that know the request or its refund; empty if none does.</summary>
    public List<RefundPart> KnownParts()
    {
        var payer = FindPayer();

        // A refund may have reached the payer, and failed at the rule that has the excess.
        payer ??= links.Exists(one => one.Trace.Excess > 0) ? links.Find(one => one.Trace.State is not null) : null;
        if (payer is not null)
        {
            return Split(payer);
        }

        var refunded = links.FindAll(one => one.Trace.HasReceipt);
        var ended = refunded.Count > 0 ? refunded : links.FindAll(one => one.Trace.State is not null);
        return ended.ConvertAll(PartOf);
    }

    public RefundPart PartOf(RefundLink payer)
    {
        var passing = links.TakeWhile(one => one != payer).Where(one => one.HasPassedOn);
        return Reach(payer) with { PassedOnBy = [.. passing.Select(one => (one.Call, one.Trace.PassedOn))] };
    }

    /// <summary>The excess of a settlement was charged last, so it comes back first.</summary>
    private List<RefundPart> Split(RefundLink payer)
    {
        var parts = new List<RefundPart>();

        // The refund has this fraction left. Each rule has its own price.
        var left = 1L;
        var whole = 1L;
        foreach (var link in links.Skip(links.IndexOf(payer) + 1).Reverse())
        {
            if (link.Trace.Excess > 0 && payer.Trace.State != RequestState.Open && Reach(link) is { Call.Permits: > 0 } part)
            {
                var share = ShareOf(part);
                parts.Add(part with { Op = part.Op with { Request = ChargeExcessOp.IdOf(part.Op.Request), AtMost = share } });
                left = Math.Max(0, share - link.Trace.Excess);
                whole = part.Call.Permits;
            }
        }

        var own = PartOf(payer);
        parts.Add(own with { Op = own.Op with { AtMost = ShareOf(own) } });
        return parts;

        long ShareOf(RefundPart part) => (long)((Int128)part.Call.Permits * left / whole);
    }

    private RefundPart Reach(RefundLink payer)
    {
        if (payer.IsPriced)
        {
            return new(payer.Call, head.Op with { Grant = head.Op.Grant with { Permits = payer.Call.Permits } });
        }

        var rule = payer.Call.Rule;
        if (payer.Call.IsToResting || rule.Key != head.Call.Rule.Key)
        {
            throw new ArgumentException($"Rule '{rule.Id}' paid for this request, and is removed or has another key. Restore it first.");
        }

        throw new ArgumentException(
            $"Rule '{rule.Id}' paid for this request. Send valid attributes for its limit and its cost, {rule.Cost}.");
    }
}
