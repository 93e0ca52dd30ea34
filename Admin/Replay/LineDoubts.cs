using Throttle.AspNetCore.Requests;
using Throttle.Core.Rules;

namespace Throttle.Server.Replay;

/// <summary>Counts the doubts of a replay. Any log has a few odd lines, which get a note. Frequent doubts get a warning.</summary>
/// <param name="rules">The rules. A doubt about the client gets no warning unless a rule reads the client.</param>
/// <param name="guessedFormat">The name of the format; null if the user has chosen it, and so has said what its fields mean.</param>
internal sealed class LineDoubts(RuleSet rules, string? guessedFormat)
{
    private const int FrequentIsOneIn = 10;

    private readonly bool _readsClient = rules.Rules.Any(rule => rule.Mode != RuleMode.Off && RuleNames.ReadBy(rule).Contains(AttributeNames.Ip));
    private readonly List<Tally> _tallies = [];
    private long _requests;

    /// <summary>Sentences about the frequent doubts.</summary>
    public IEnumerable<string> Warnings => _tallies.Where(IsWarning).Select(Describe);

    /// <summary>Sentences about the other doubts.</summary>
    public IEnumerable<string> Notes => _tallies.Where(tally => !IsWarning(tally)).Select(Describe);

    /// <summary>Counts a request with its doubts.</summary>
    public void Add(long line, IReadOnlyList<Doubt>? doubts)
    {
        _requests++;
        foreach (var doubt in doubts ?? [])
        {
            if (doubt.Field is null || guessedFormat is not null)
            {
                TallyOf(line, doubt).Count++;
            }
        }
    }

    private Tally TallyOf(long line, Doubt doubt)
    {
        var tally = _tallies.Find(one => one.First.Field == doubt.Field);
        if (tally is null)
        {
            _tallies.Add(tally = new(line, doubt));
        }

        return tally;
    }

    private bool IsWarning(Tally tally) => tally.Count * FrequentIsOneIn >= _requests && (tally.First.Field is not null || _readsClient);

    private string Describe(Tally tally)
    {
        var share = FormattableString.Invariant($"{tally.Count:N0} of {_requests:N0} requests");
        var line = FormattableString.Invariant($"line {tally.Line}");
        return tally.First.Field is { } field
            ? $"The guessed format {guessedFormat} may be wrong: the {field} makes no sense in {share}, "
                + $"such as '{LineText.Excerpt(tally.First.Detail)}' in {line}. Name the format or a pattern with --format."
            : $"The client may be a proxy in {share}: {line} {tally.First.Detail}";
    }

    private sealed record Tally(long Line, Doubt First)
    {
        public long Count { get; set; }
    }
}
