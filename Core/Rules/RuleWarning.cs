namespace Throttle.Core.Rules;

/// <summary>A sign that a valid rule does not do what its author wants.</summary>
/// <param name="Rule">The rule's id.</param>
/// <param name="Message">The mistake and its remedy, for people.</param>
internal sealed record RuleWarning(string Rule, string Message)
{
    /// <inheritdoc/>
    public override string ToString() => $"Rule '{Rule}': {Message}";
}
