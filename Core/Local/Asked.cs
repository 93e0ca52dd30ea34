namespace Throttle.Core.Local;

/// <summary>How a request is asked.</summary>
internal enum Asked
{
    /// <summary>For permits, with an answer at once.</summary>
    Reserve,

    /// <summary>For permits, with an answer when they are due.</summary>
    WhenDue,

    /// <summary>For the answer alone.</summary>
    Peek,
}
