namespace Throttle.Core;

/// <summary>Further buckets of a request.</summary>
/// <param name="Rule">The rule to ask; null for all that match.</param>
/// <param name="Attributes">The attributes; null for those of the request.</param>
/// <param name="Cost">The cost; null for that of the request.</param>
internal readonly record struct RequestPart(string? Rule, Attributes? Attributes = null, long? Cost = null)
{
    /// <summary>Returns the part as a request of its own.</summary>
    public ThrottleRequest Of(in ThrottleRequest whole) => new(Attributes ?? whole.Attributes, Cost ?? whole.Cost) { Rule = Rule };
}
