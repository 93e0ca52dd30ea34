using System.ComponentModel;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Throttle.Core.Usage;

/// <summary>
/// The counts of one rule, spread over several memory lines, so that threads with different keys do not slow each other down.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class UsageCell
{
    private const int MaxLines = 8;

    // A power of two, for the bit mask.
    private static readonly int LineCount = (int)System.Numerics.BitOperations.RoundUpToPowerOf2(
        (uint)Math.Min(MaxLines, Environment.ProcessorCount));

    private readonly Line[] _lines = new Line[LineCount];

    /// <summary>Creates a cell.</summary>
    /// <param name="rule">The rule's id.</param>
    /// <param name="isMonitored">Whether <see cref="Count(UsageOutcome, long)"/> draws a sample.</param>
    public UsageCell(string rule, bool isMonitored = false)
    {
        Rule = rule;
        if (!isMonitored)
        {
            foreach (ref var line in _lines.AsSpan())
            {
                line.NextAllowedOne = line.NextAllowed = line.NextRefused = line.NextShadowRefused = line.NextError = long.MaxValue;
            }
        }
    }

    public string Rule { get; }

    /// <summary>Whether the cell does not belong to a rule, and is kept when the rules change.</summary>
    public bool IsKept { get; init; }

    /// <summary>The number of the change that removed the rule; 0 while the rule exists.</summary>
    public long RemovedAs { get; set; }

    /// <summary>Counts one decision.</summary>
    /// <returns>
    /// 0 for most decisions. Above 0, the decision is in the sample of <see cref="DecisionMonitor"/>, where it stands for this many decisions.
    /// </returns>
    public int Count(UsageOutcome outcome, long permits)
    {
        ref var line = ref _lines[Thread.GetCurrentProcessorId() & (_lines.Length - 1)];
        if (permits == 1 && outcome == UsageOutcome.Allowed)
        {
            // Nearly every decision: one addition instead of two.
            return Count(ref line.AllowedOne, ref line.NextAllowedOne, outcome);
        }

        if (permits > 0)
        {
            Add(ref line.Permits, permits);
        }

        return outcome switch
        {
            UsageOutcome.Allowed => Count(ref line.Allowed, ref line.NextAllowed, outcome),
            UsageOutcome.Refused => Count(ref line.Refused, ref line.NextRefused, outcome),
            UsageOutcome.ShadowRefused => Count(ref line.ShadowRefused, ref line.NextShadowRefused, outcome),
            _ => Count(ref line.Errors, ref line.NextError, outcome),
        };
    }

    /// <summary>Counts returned permits, 0 or more.</summary>
    public void CountReturned(long permits) => Add(ref _lines[Thread.GetCurrentProcessorId() & (_lines.Length - 1)].Returned, permits);

    /// <summary>Adds the counts of another cell, which must not count any more.</summary>
    public void Add(in UsageCounts counts, long returned)
    {
        ref var line = ref _lines[0];
        Add(ref line.Allowed, counts.Allowed);
        Add(ref line.Refused, counts.Refused);
        Add(ref line.ShadowRefused, counts.ShadowRefused);
        Add(ref line.Errors, counts.Errors);
        Add(ref line.Permits, counts.Permits);
        Add(ref line.Returned, returned);
    }

    /// <summary>Returns the number of returned permits.</summary>
    public long ReadReturned()
    {
        var sum = 0L;
        for (var i = 0; i < _lines.Length; i++)
        {
            var read = Read(ref _lines[i].Returned);
            sum = sum > long.MaxValue - read ? long.MaxValue : sum + read;
        }

        return sum;
    }

    public UsageCounts Read()
    {
        var sum = default(UsageCounts);
        for (var i = 0; i < _lines.Length; i++)
        {
            ref var line = ref _lines[i];
            var one = Read(ref line.AllowedOne);
            sum += new UsageCounts(one, 0, 0, 0, one) + new UsageCounts(
                Read(ref line.Allowed), Read(ref line.Refused), Read(ref line.ShadowRefused), Read(ref line.Errors), Read(ref line.Permits));
        }

        return sum;
    }

    /// <summary>Adds one, and asks the sampler if it is the turn of this decision. Both need a single comparison.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private int Count(ref long count, ref long next, UsageOutcome outcome)
    {
        var counted = Interlocked.Increment(ref count);

        // A negative number is above all others: the count has reached its largest value.
        return (ulong)counted < (ulong)Volatile.Read(ref next) ? 0 : CountOrSample(ref count, ref next, counted, outcome);
    }

    private static void Add(ref long count, long amount)
    {
        // After an overflow, the value is set to the largest number. That takes 1,024 grants of the largest cost, so a lock would not be
        // worth it.
        if (Interlocked.Add(ref count, amount) < 0)
        {
            Interlocked.Exchange(ref count, long.MaxValue);
        }
    }

    private static long Read(ref long count) => Volatile.Read(ref count) is >= 0 and var read ? read : long.MaxValue;

    // Two cache lines, because processors fetch them in pairs.
    [StructLayout(LayoutKind.Sequential, Size = 128)]
    private struct Line
    {
        // Decisions that granted one permit; the others that allowed are counted apart, with their permits.
        public long AllowedOne;

        // The counts at which the next decision belongs to the sample; see UsageCell.Sampling.cs.
        public long NextAllowedOne;
        public long NextRefused;
        public long NextAllowed;
        public long NextShadowRefused;
        public long NextError;
        public long Refused;
        public long Allowed;
        public long ShadowRefused;
        public long Errors;
        public long Permits;
        public long Returned;
    }
}
