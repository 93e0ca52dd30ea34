namespace Throttle.Core.Rules;

/// <summary>What a <see cref="Condition"/> demands of its attribute.</summary>
public enum ConditionKind
{
    /// <summary>The value matches one of the patterns.</summary>
    Matches,

    /// <summary>The value matches none of the patterns, or the request lacks the attribute.</summary>
    Not,

    /// <summary>The request has the attribute, whatever its value is.</summary>
    Present,

    /// <summary>The request lacks the attribute.</summary>
    Absent,
}
