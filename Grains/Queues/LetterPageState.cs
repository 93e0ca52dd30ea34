namespace Throttle.Grains.Queues;

/// <summary>The way of a <see cref="LetterPage"/> into storage.</summary>
internal enum LetterPageState
{
    Unwritten,

    /// <summary>Storage has the page, but a sweep may delete it.</summary>
    Written,

    /// <summary>The stored record of the queue names the page, so its letters may leave memory.</summary>
    Named,
}
