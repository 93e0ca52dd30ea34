namespace Throttle.Core.Usage;

/// <summary>The recent decisions of one rule. Not safe for concurrent use.</summary>
internal sealed class RuleActivity
{
    private const int Outcomes = 4;

    // One slot more than is shown, because the present one is not complete.
    private readonly SlotRing _seconds = new((int)SeriesQuery.MostSeconds.TotalSeconds + 1, Outcomes);
    private readonly SlotRing _minutes = new((int)SeriesQuery.MostMinutes.TotalMinutes + 1, Outcomes);
    private readonly KeyCounts?[] _keys = new KeyCounts?[Outcomes];
    private readonly KeyCounts?[] _keysBefore = new KeyCounts?[Outcomes];
    private long _period;
    private long _lastSecond;

    /// <summary>The number of tables for keys.</summary>
    public int Tables => _keys.Concat(_keysBefore).Count(table => table is not null);

    /// <summary>Adds decisions to a second and its minute.</summary>
    public void Add(long second, in UsageCounts counts)
    {
        _lastSecond = second;
        ReadOnlySpan<long> columns = [counts.Allowed, counts.Refused, counts.ShadowRefused, counts.Errors];
        for (var i = 0; i < columns.Length; i++)
        {
            if (columns[i] > 0)
            {
                _seconds.Add(second, i, columns[i]);
                _minutes.Add(second / 60, i, columns[i]);
            }
        }
    }

    /// <summary>Whether no decision is left in the time that is shown.</summary>
    public bool HasEnded(long second) => second - _lastSecond > (long)SeriesQuery.MostMinutes.TotalSeconds;

    /// <summary>Returns the decisions of one second.</summary>
    public UsageCounts this[long second] => new(_seconds[second, 0], _seconds[second, 1], _seconds[second, 2], _seconds[second, 3], 0);

    /// <summary>Counts the key of a decision.</summary>
    public void Add(string key, UsageOutcome outcome, int weight, int maxKeys) =>
        (_keys[(int)outcome] ??= new()).Add(key, weight, maxKeys);

    /// <summary>Forgets the keys from before the previous period.</summary>
    public void Turn(long period)
    {
        if (period != _period)
        {
            for (var i = 0; i < Outcomes; i++)
            {
                _keysBefore[i] = period == _period + 1 ? _keys[i] : null;
                _keys[i] = null;
            }

            _period = period;
        }
    }

    /// <summary>Returns the decisions of some slots; null if there are none.</summary>
    public RuleSeries? Read(string rule, SeriesQuery query)
    {
        var ring = query.SlotSeconds == 1 ? _seconds : _minutes;
        var series = new RuleSeries(rule, Column(0), Column(1), Column(2), Column(3));
        return Array.Exists([series.Allowed, series.Refused, series.ShadowRefused, series.Errors], column => column.AsSpan().ContainsAnyExcept(0)) ? series : null;

        long[] Column(int column)
        {
            var counts = new long[query.Count];
            for (var i = 0; i < counts.Length; i++)
            {
                counts[i] = ring[query.First + i, column];
            }

            return counts;
        }
    }

    /// <summary>Returns the keys with the most decisions in this period and the previous one.</summary>
    public TopKeys ReadTop(string rule, UsageOutcome outcome, int most) => TopKeys.Merge(
        rule,
        [.. new[] { _keys[(int)outcome], _keysBefore[(int)outcome] }.OfType<KeyCounts>().Select(table => table.Read(rule, most))]);

    /// <summary>Removes keys from all tables.</summary>
    public void Remove(Func<string, bool> isRemoved)
    {
        foreach (var table in _keys.Concat(_keysBefore))
        {
            table?.Remove(isRemoved);
        }
    }
}
