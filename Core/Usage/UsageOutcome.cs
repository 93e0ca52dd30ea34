namespace Throttle.Core.Usage;

/// <summary>The outcome of one decision.</summary>
public enum UsageOutcome
{
    Allowed,
    Refused,
    ShadowRefused,
    Error,
}
