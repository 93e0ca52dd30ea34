namespace Throttle.Testing.Book.Laws;

/// <summary>A property that holds for every history of plans, edits and overrides.</summary>
public enum Law
{
    /// <summary>Views, lists and explanations change no later answer.</summary>
    Looks = 1,

    /// <summary>Sleep, eviction, the sweep of records and clean restarts change no answer.</summary>
    Sleep = 2,

    /// <summary>All engines give the same answers.</summary>
    Engines = 3,

    /// <summary>A calendar window counts no use from before its period, and grants no more than its limit.</summary>
    Periods = 4,

    /// <summary>A refund by id reaches the payer once, or is refused.</summary>
    Refunds = 5,
}
