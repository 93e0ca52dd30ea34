namespace Throttle.Core.Usage;

/// <summary>A key with many decisions.</summary>
/// <param name="Rule">The rule's id.</param>
/// <param name="Key">The bucket's key within the rule.</param>
/// <param name="Count">The most decisions that there can have been.</param>
/// <param name="Error">How much lower the true count may be.</param>
public readonly record struct TopKey(string Rule, string Key, long Count, long Error);
