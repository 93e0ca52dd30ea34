namespace Throttle.Testing.Book;

/// <summary>A fault during a call. From <see cref="StorageFails"/> on, only a call with an id has a certain outcome.</summary>
public enum Trouble
{
    None,

    /// <summary>Every write fails without an effect.</summary>
    WritesFail,

    /// <summary>Every write takes effect, and then reports a failure.</summary>
    WritesUnconfirmed,

    /// <summary>Some writes fail in either way.</summary>
    WritesFlaky,

    /// <summary>Some reads and writes fail.</summary>
    StorageFails,

    /// <summary>Some reads and writes take longer than callers wait.</summary>
    StorageSlow,

    /// <summary>Some messages are lost, and some are late.</summary>
    MessagesLost,

    /// <summary>A server crashes.</summary>
    Crash,
}
