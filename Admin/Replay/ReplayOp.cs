namespace Throttle.Server.Replay;

/// <summary>The operation of a recorded line.</summary>
public enum ReplayOp
{
    /// <summary>Took permits.</summary>
    Acquire,

    /// <summary>Asked without taking.</summary>
    Peek,

    /// <summary>Gave permits back.</summary>
    Return,
}
