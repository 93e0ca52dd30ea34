using System.ComponentModel;

namespace Throttle.Core.Usage;

/// <summary>The outcome of one decision.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum UsageOutcome
{
    Allowed,
    Refused,
    ShadowRefused,
    Error,
}
