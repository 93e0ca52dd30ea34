using Throttle.Core.Rules;

namespace Throttle.Core;

/// <summary>A throttle whose rules are kept elsewhere, and may lack one that an endpoint names.</summary>
internal interface IFailsWithoutRule
{
    /// <summary>The answer for a rule that this process has never seen.</summary>
    OnError OnError { get; }
}
