using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core;

/// <summary>
/// Marks the instant of an answer that a process has counted itself. A refund names that instant, so every server can tell which real
/// buckets have not paid.
/// </summary>
/// <remarks>
/// The first of the <see cref="InstantMarks"/> covers every rule. Each other one covers half of all rules, by a hash of their ids. So a
/// mark keeps its meaning when other rules change, and when a refund names only one rule.
/// </remarks>
internal static class LocalInstant
{
    /// <summary>Whether an instant says that the real bucket of a rule has not paid.</summary>
    public static bool Covers(long told, Rule rule) => InstantMarks.MarkOf(told) is { } mark && Has(MarksOf(rule), mark);

    /// <summary>Returns the instant that an allowed answer tells its caller. A real one that looks marked is moved a little.</summary>
    /// <param name="instant">The instant of the grant.</param>
    /// <param name="isLocal">Whether the process has counted it.</param>
    /// <param name="answers">The answers of its rules.</param>
    public static long Told(long instant, bool isLocal, IEnumerable<RuleDecision> answers)
    {
        var mayBeLocal = answers.Where(answer => answer.Rule.OnError == OnError.Local);
        if (!isLocal)
        {
            return mayBeLocal.Any() ? InstantMarks.Unmarked(instant) : instant;
        }

        var paid = mayBeLocal.ToLookup(answer => answer is { IsLocal: false, Error: null }, answer => answer.Rule);
        var mark = paid.Contains(true) ? ChooseMark(covered: paid[false], spared: paid[true]) : 0;
        return InstantMarks.Marked(instant, mark);
    }

    /// <summary>Returns a mark that covers some rules, and as few of the others as possible.</summary>
    private static int ChooseMark(IEnumerable<Rule> covered, IEnumerable<Rule> spared)
    {
        var candidates = covered.Aggregate(uint.MaxValue, (marks, rule) => marks & MarksOf(rule));
        var ofSpared = spared.Select(MarksOf).ToList();
        return Enumerable.Range(0, InstantMarks.Count)
            .Where(mark => Has(candidates, mark))
            .MinBy(mark => ofSpared.Count(marks => Has(marks, mark)));
    }

    /// <summary>Returns a bit for each mark that covers a rule.</summary>
    private static uint MarksOf(Rule rule)
    {
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(rule.BucketsId));
        return BinaryPrimitives.ReadUInt32LittleEndian(hash) | 1;
    }

    private static bool Has(uint marks, int mark) => (marks & (1U << mark)) != 0;
}
