using System.ComponentModel;
using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets;

/// <summary>Interprets the answers to requests for permits.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class DecisionAnswers
{
    /// <summary>Whether the bucket granted permits, so that there may be something to return.</summary>
    public static bool IsGranted(this in Answer<LimiterDecision> answer) => answer.Error is null && answer.Value.IsAllowed;
}
