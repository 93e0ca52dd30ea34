namespace Throttle.Tests.Harness.Kills;

/// <summary>The results of a load whose server was killed again and again.</summary>
internal sealed record KillFigures
{
    /// <summary>The kills at each moment.</summary>
    public Dictionary<KillMoment, int> Kills { get; init; } = [];

    /// <summary>The permits that were granted.</summary>
    public long Granted { get; set; }

    /// <summary>The permits that were granted beyond the rules.</summary>
    public long Beyond { get; set; }

    /// <summary>The permits of a quota that nobody got, because a crash came before they were granted or answered.</summary>
    public long Wasted { get; set; }

    /// <summary>The changes of rules and overrides that were acknowledged.</summary>
    public long Edits { get; set; }

    /// <summary>The acknowledged changes that were missing later, in the rules, the overrides, or the audit log.</summary>
    public long LostEdits { get; set; }

    /// <summary>The items of work that a queue has accepted.</summary>
    public long Items { get; set; }

    /// <summary>The accepted items that were never delivered.</summary>
    public long LostItems { get; set; }

    /// <summary>The deliveries of an item that had been delivered just before a crash.</summary>
    public long Redelivered { get; set; }

    /// <summary>The deliveries out of order, or of items that were done long before.</summary>
    public long Misdelivered { get; set; }

    /// <summary>The damaged databases that a start has found.</summary>
    public long Damaged { get; set; }

    /// <summary>All that must not happen.</summary>
    public long Broken => Beyond + LostEdits + LostItems + Misdelivered + Damaged;

    /// <summary>The times from a start until the server answered, in seconds.</summary>
    public List<double> StartSeconds { get; init; } = [];

    /// <summary>Adds the figures of another server.</summary>
    public void Add(KillFigures other)
    {
        foreach (var (moment, count) in other.Kills)
        {
            Kills[moment] = Kills.GetValueOrDefault(moment) + count;
        }

        (Granted, Beyond, Wasted) = (Granted + other.Granted, Beyond + other.Beyond, Wasted + other.Wasted);
        (Edits, LostEdits) = (Edits + other.Edits, LostEdits + other.LostEdits);
        (Items, LostItems) = (Items + other.Items, LostItems + other.LostItems);
        (Redelivered, Misdelivered) = (Redelivered + other.Redelivered, Misdelivered + other.Misdelivered);
        Damaged += other.Damaged;
        StartSeconds.AddRange(other.StartSeconds);
    }
}
