using System.ComponentModel;
using Throttle.Core.Rules;

namespace Throttle.Grains.Interfaces;

/// <summary>A rule, for wires and storage. <see cref="RuleFields"/> defines the order of the numbers.</summary>
/// <param name="Id">The id of the rule.</param>
/// <param name="Numbers">Its numbers, in the order of its fields.</param>
/// <param name="Texts">Its texts, in the order of its fields.</param>
/// <param name="BucketsSince">
/// The version that introduced its current buckets. A bucket that was last used under an older version is reset, unless it holds a balance or a quota.
/// </param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.RuleWire")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RuleWire(
    [property: Id(0)] string Id,
    [property: Id(1)] long[] Numbers,
    [property: Id(2)] string?[] Texts,
    [property: Id(3)] long BucketsSince = 0)
{
    /// <summary>The last version that reset the rule's quotas by <c>on-change: reset</c>. Null if version 0.1.0 wrote the rule.</summary>
    [Id(4)]
    public long? QuotasSince { get; init; }

    /// <summary>Whether on-error is <c>local</c>. The numbers say <c>allow</c> then, so that version 0.4.0 can read the rule.</summary>
    [Id(5)]
    public bool CountsLocally { get; init; }

    /// <summary>Converts a rule to its wire form.</summary>
    public static RuleWire From(Rule rule)
    {
        ArgumentNullException.ThrowIfNull(rule);
        var countsLocally = rule.OnError == OnError.Local;
        var (numbers, texts) = RuleFields.Pack(countsLocally ? rule with { OnError = OnError.Allow } : rule);
        return new(rule.Id, numbers, texts) { CountsLocally = countsLocally };
    }

    /// <summary>Converts the wire form back to a rule.</summary>
    /// <exception cref="FormatException">The rule uses something that this version does not know.</exception>
    public Rule ToRule()
    {
        try
        {
            var rule = RuleFields.Unpack(Id, Numbers, Texts);
            return CountsLocally ? rule with { OnError = OnError.Local } : rule;
        }
        catch (FormatException e)
        {
            throw new FormatException($"Rule '{Id}': {e.Message}", e);
        }
    }
}
