using System.ComponentModel;
using Throttle.Core.Inline;

namespace Throttle.Grains.Interfaces;

/// <summary>A call to a bucket with an inline limit.</summary>
[GenerateSerializer]
[Immutable]
[Alias("throttle.InlineCallWire")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record InlineCallWire
{
    /// <summary>The algorithm and its numbers; null to use the bucket's current limit.</summary>
    [Id(0)]
    public LimitWire? Limit { get; init; }

    /// <summary>Permits, 0 or more.</summary>
    [Id(1)]
    public long Permits { get; init; }

    /// <summary>The name of the action; null for the default, <see cref="InlineAction.Take"/>.</summary>
    [Id(2)]
    public string? Action { get; init; }

    /// <summary>Converts a call to its wire form.</summary>
    /// <param name="call">The call.</param>
    /// <param name="limit">The wire form of its limit; null when it has none.</param>
    public static InlineCallWire From(in InlineCall call, LimitWire? limit) => new()
    {
        Limit = limit,
        Permits = call.Permits,
        Action = call.Action == InlineAction.Take ? null : call.Action.ToString(),
    };

    /// <summary>Returns the action.</summary>
    /// <exception cref="FormatException">This version does not know the action.</exception>
    public InlineAction ToAction() => Action is null ? default
        : Enum.TryParse<InlineAction>(Action, out var value) && string.Equals(value.ToString(), Action, StringComparison.Ordinal) && Enum.IsDefined(value)
        ? value
        : throw new FormatException($"{nameof(Action)} is '{Action}', which is not known to this version of Throttle.");
}
