using System.ComponentModel;

namespace Throttle.Core.Rules;

/// <summary>The rule has no factor, or does not allow setting it.</summary>
/// <param name="message">Names the rule, and what to change.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class FactorNotSettableException(string message) : InvalidOperationException(message);
