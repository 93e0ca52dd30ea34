namespace Throttle.Core;

/// <summary>A request was refused, and its caller wanted an exception; see <see cref="Decision.ThrowIfRefused"/>.</summary>
public sealed class ThrottleRefusedException : Exception
{
    /// <summary>Creates an exception whose message names the rule and the wait, but not the key.</summary>
    public ThrottleRefusedException(Decision decision)
        : base($"The request was {decision?.ToString().TrimEnd('.')}.")
    {
        ArgumentNullException.ThrowIfNull(decision);
        Decision = decision;
    }

    /// <summary>The refusal.</summary>
    public Decision Decision { get; }

    /// <inheritdoc cref="Decision.RetryHint"/>
    public TimeSpan RetryAfter => Decision.RetryHint;
}
