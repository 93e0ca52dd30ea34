using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Testing.Book;

/// <summary>The use of one customer whose months start on a billing day. Its first requests may not name that day.</summary>
internal sealed class Subscription
{
    private readonly List<(DateTimeOffset At, long Permits, bool IsGuessed)> _uses = [];
    private long _writtenAhead;

    /// <summary>The rule, which is always in force. Only requests with the attribute <c>customer</c> match it.</summary>
    public static Rule Rule { get; } = RuleWriter.Plain("billed", new FixedWindowSpec(Quota.Size, 0, Calendar: CalendarUnit.Month) { BillingDayBy = "day" })
        with
    {
        Key = LimitBy.Unlimited("billed", "customer").Key,
    };

    /// <summary>Whether the engine can only guess the day for a request without it.</summary>
    public bool IsGuessed => _uses.TrueForAll(use => use.IsGuessed);

    /// <summary>Returns the start of the period that contains an instant. The day is at most 28.</summary>
    public static DateTimeOffset StartOf(DateTimeOffset instant, int day) =>
        new DateTimeOffset(instant.Year, instant.Month, day, 0, 0, 0, TimeSpan.Zero).AddMonths(instant.Day < day ? -1 : 0);

    /// <summary>Whether the running period is known without the day: the first guessed month, or one in which the day was named.</summary>
    public bool KnowsPeriod(DateTimeOffset now, int day) =>
        IsGuessed ? _uses is [] || now - _uses[0].At < TimeSpan.FromDays(25) : _uses[^1].At >= StartOf(now, day);

    /// <summary>Returns the bounds of the permits that are left. Use before the day was named may count as long as its last part does.</summary>
    public (long Least, long Most) Left(DateTimeOffset now, int day, bool namesDay)
    {
        var start = IsGuessed && !namesDay ? DateTimeOffset.MinValue : StartOf(now, day);
        var inPeriod = _uses.FindAll(use => use.At >= start);
        var earlier = inPeriod.Exists(use => use.IsGuessed) ? _uses.Where(use => use.IsGuessed && use.At < start).Sum(use => use.Permits) : 0;
        var most = Quota.Size - inPeriod.Sum(use => use.Permits);
        return (Math.Max(0, most - earlier - _writtenAhead), most);
    }

    public void Take(DateTimeOffset now, long permits, bool namesDay) => _uses.Add((now, permits, IsGuessed && !namesDay));

    public void Crash(DateTimeOffset now) => _writtenAhead += _uses is [.., var last] && now - last.At < AccountBook.LongestStep ? Account.MostWrittenAhead : 0;
}
