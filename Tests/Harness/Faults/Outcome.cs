namespace Throttle.Tests.Harness.Faults;

/// <summary>The answer that a caller received.</summary>
internal enum Outcome
{
    /// <summary>The bucket granted the permit.</summary>
    Granted,

    /// <summary>The bucket refused it.</summary>
    Refused,

    /// <summary>The bucket did not answer, and the rule's <c>on-error</c> decided.</summary>
    OnError,

    /// <summary>The same under a rule that does not fail closed, and the request passed.</summary>
    FailedOpen,

    /// <summary>The caller received no answer at all.</summary>
    NoAnswer,
}
