using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core;

/// <summary>
/// Marks the instant of an answer that a process has counted itself. A refund names that instant, so every server can tell which real
/// buckets have not paid.
/// </summary>
/// <remarks>
/// The first of the <see cref="InstantMarks"/> says that none has. Any other is a leading 1, and then a bit for each rule of the request
/// with <see cref="OnError.Local"/>. A mark that does not fit a request says nothing, because in doubt a refund must not be lost.
/// </remarks>
internal static class LocalInstant
{
    private const int OfAllRules = 0;
    private const int MostBits = 4;

    /// <summary>Whether an instant, as <see cref="ForRule"/> returns it, says that the real bucket has not paid.</summary>
    public static bool IsLocal(long instant) => InstantMarks.MarkOf(instant) == OfAllRules;

    /// <summary>Returns the instant that one rule alone would have told.</summary>
    /// <param name="told">The instant of the whole answer.</param>
    /// <param name="rule">The rule.</param>
    /// <param name="matched">All rules of the request.</param>
    public static long ForRule(long told, Rule rule, IEnumerable<Rule> matched)
    {
        if (InstantMarks.MarkOf(told) is not { } mark)
        {
            return told;
        }

        var ids = IdsWithBits(matched);
        var bit = ids.IndexOf(rule.BucketsId);
        var fits = ids.Count > 1 && mark >> ids.Count == 1;
        var isSet = bit >= 0 && (mark & (1 << bit)) != 0;
        return fits && isSet ? InstantMarks.WithMark(told, OfAllRules) : told;
    }

    /// <summary>Returns the instant that an allowed answer tells its caller. A real one that looks marked is moved a little.</summary>
    /// <param name="instant">The instant of the grant.</param>
    /// <param name="isLocal">Whether the process has counted it.</param>
    /// <param name="answers">The answers of its rules.</param>
    public static long Told(long instant, bool isLocal, IEnumerable<RuleDecision> answers)
    {
        var mayBeLocal = answers.Where(answer => answer.Rule.CountsLocally).ToList();
        if (!isLocal)
        {
            return mayBeLocal.Count > 0 ? InstantMarks.Unmarked(instant) : instant;
        }

        return InstantMarks.Marked(instant, MarkOf(mayBeLocal));
    }

    private static int MarkOf(List<RuleDecision> answers)
    {
        var paid = answers.Where(answer => answer is { IsLocal: false, Error: null }).Select(answer => answer.Rule.BucketsId).ToList();
        var ids = IdsWithBits(answers.Select(answer => answer.Rule));
        var bits = ids.Select((id, bit) => paid.Contains(id) ? 0 : 1 << bit).Sum();
        return paid.Count == 0 ? OfAllRules : (1 << ids.Count) | bits;
    }

    private static List<string> IdsWithBits(IEnumerable<Rule> rules)
    {
        var ids = rules.Where(rule => rule.CountsLocally).Select(rule => rule.BucketsId);
        return [.. ids.Distinct().Order(StringComparer.Ordinal).Take(MostBits)];
    }
}
