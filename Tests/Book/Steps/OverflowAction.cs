namespace Throttle.Testing.Book.Steps;

/// <summary>The kinds of <see cref="UseOverflow"/>.</summary>
internal enum OverflowAction
{
    Acquire,
    Repeat,
    MakeRoom,
    Settle,
    Refund,
    Look,
}
