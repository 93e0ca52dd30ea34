namespace Throttle.Core.Limiters;

/// <summary>The result of a credit or a debit.</summary>
public enum CreditOutcome
{
    /// <summary>The permits were added, or taken by a debit.</summary>
    Added,

    /// <summary>The permits were already added earlier, under the same id.</summary>
    Repeated,

    /// <summary>The bucket would hold more than its maximum, owe more than its debt allows, or have too many ids; nothing changed.</summary>
    TooMuch,

    /// <summary>The bucket's algorithm does not accept credits.</summary>
    NotCredits,

    /// <summary>The id was used earlier for another amount; nothing changed.</summary>
    OtherAmount,
}
