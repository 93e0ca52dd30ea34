using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Core.Engine;

/// <summary>One bucket in a chain of overflows, with its answer to one request. Chains with the same target share its link.</summary>
internal sealed class OverflowLink(BucketCall call, OverflowLink? next)
{
    public BucketCall Call => call;

    public OverflowLink? Next => next;

    /// <summary>The bucket's answer; null until it is asked.</summary>
    public Answer<LimiterDecision>? Answer { get; set; }

    /// <summary>Whether the bucket has left the request to the next one.</summary>
    public bool IsPassedOn { get; set; }

    /// <summary>Whether the bucket has permits or the id of this call, which must go back if the request is refused.</summary>
    public bool IsHeld { get; set; }

    /// <summary>Whether the bucket has paid for the same id before, so that it stays the payer even if earlier ones have room.</summary>
    public bool IsChosen { get; set; }

    public bool IsBeforeChosen => next is { IsChosen: true } or { IsBeforeChosen: true };

    public bool CanPassOn => call.Rule.Limit is not BlockSpec && (next?.Call.Rule.Mode == RuleMode.Enforce || IsBeforeChosen);

    /// <summary>The last link that was asked.</summary>
    public OverflowLink Last => IsPassedOn ? next!.Last : this;

    /// <summary>This link, and the later ones that were asked.</summary>
    public IEnumerable<OverflowLink> Path => IsPassedOn ? next!.Path.Prepend(this) : [this];

    /// <summary>Whether nobody pays.</summary>
    public bool IsRefused => Last.Answer!.Value.Stops(Last.Call.Rule);

    /// <summary>The link that answers for the chain: the payer, a bucket that has failed, or the refusal that ends first.</summary>
    public OverflowLink Decisive => IsRefused && Last.Answer!.Value.IsAnswered ? Path.Reverse().MinBy(link => link.TicksToRoom)! : Last;

    private long TicksToRoom => Answer!.Value.Value switch
    {
        { NeverFits: false } refusal => refusal.RetryAfterTicks,
        _ => call.Rule.Limit.HasBuckets ? long.MaxValue - 1 : long.MaxValue,
    };
}
