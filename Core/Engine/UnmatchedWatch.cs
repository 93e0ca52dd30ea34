using System.Globalization;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>Counts requests that match no rule, and reports them at most once a minute.</summary>
/// <param name="then">What to do with such requests.</param>
/// <param name="tell">Receives the report; null for nobody.</param>
/// <param name="clock">Measures the minute.</param>
internal sealed class UnmatchedWatch(UnmatchedRequests then, Action<string>? tell, MonotonicClock clock)
{
    private const int MostNamed = 10;
    private const string Hidden = "(hidden)";
    private readonly Lock _gate = new();
    private long _count;
    private long _told;
    private long? _toldAt;

    /// <summary>The number of requests so far that matched no rule.</summary>
    public long Count => Volatile.Read(ref _count);

    /// <summary>Whether such requests are refused.</summary>
    public bool Refuses => then == UnmatchedRequests.Refuse;

    /// <summary>Counts one request.</summary>
    public void Note(RuleSet set, in Attributes attributes)
    {
        var count = Interlocked.Increment(ref _count);
        if (then != UnmatchedRequests.Allow && tell is not null && IsTime(count, out var since))
        {
            tell(Describe(set, attributes, since));
        }
    }

    private static string Quote(string? value) => $"'{ShownText.Of(value)}'";

    /// <summary>Returns the names of the attributes that a rule hashes, or that evidently hold a secret.</summary>
    private static HashSet<string> SecretsOf(RuleSet set, Attributes attributes)
    {
        var hashed = set.Rules.SelectMany(rule => rule.Key).Where(part => part.Hashes).Select(part => part.Attribute).ToHashSet();

        // An empty value hides nothing, and often is the mistake.
        var filled = attributes.Where(attribute => attribute.Value.Length > 0).Select(attribute => attribute.Name);
        return [.. filled.Where(name => SecretNames.Has(name) || hashed.Contains(name, StringComparer.OrdinalIgnoreCase))];
    }

    private bool IsTime(long count, out long since)
    {
        lock (_gate)
        {
            var now = clock.Now;
            var isTime = _toldAt is not { } at || now - at >= TimeSpan.TicksPerMinute;
            since = count - _told;
            (_toldAt, _told) = isTime ? (now, count) : (_toldAt, _told);
            return isTime;
        }
    }

    private string Describe(RuleSet set, in Attributes attributes, long since)
    {
        var secrets = SecretsOf(set, attributes);
        var names = new List<string>();
        for (var i = 0; i < Math.Min(attributes.Count, MostNamed); i++)
        {
            var (name, value) = attributes[i];
            names.Add($"{ShownText.Of(name)} {(secrets.Contains(name) ? Hidden : Quote(value))}");
        }

        var last = names.Count == 0 ? "has no attributes" : $"has {string.Join(", ", names)}{(attributes.Count > MostNamed ? ", …" : "")}";
        var nearest = set.FindNearest(attributes) is var (rule, reason) ? $"Rule '{rule.Id}' came nearest: {reason}." : "There are no rules.";
        foreach (var name in secrets)
        {
            // The reason quotes the value that a condition has tested.
            nearest = nearest.Replace(Quote(attributes.Find(name)), Hidden, StringComparison.Ordinal);
        }

        return string.Create(CultureInfo.InvariantCulture, $"Requests that matched no rule since this was last said: {since}, {(Refuses ? "refused" : "allowed")}. The last one {last}. {nearest}");
    }
}
