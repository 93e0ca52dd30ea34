namespace Throttle.Testing.Book.Steps;

/// <summary>The outcome of a repeated request.</summary>
internal enum RepeatFate
{
    Granted,

    /// <summary>A new last rule refuses it.</summary>
    Refused,

    /// <summary>A later request of its batch is invalid.</summary>
    InBadBatch,
}
