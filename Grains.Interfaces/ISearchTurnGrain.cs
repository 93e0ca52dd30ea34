namespace Throttle.Grains.Interfaces;

/// <summary>Lets equal requests of different processes book their instants one after the other. Limits hold without it.</summary>
/// <remarks>A turn ends by itself soon after it has come, because its process may have crashed.</remarks>
[Alias("throttle.ISearchTurnGrain")]
internal interface ISearchTurnGrain : IGrainWithStringKey
{
    /// <summary>The longest time for which <see cref="EnterAsync"/> waits.</summary>
    static readonly TimeSpan LongestCall = TimeSpan.FromMilliseconds(250);

    /// <summary>Waits until all earlier turns of a line have ended.</summary>
    /// <param name="line">The hash of the request's buckets.</param>
    /// <param name="turn">The id of the turn. A repeat keeps its place.</param>
    /// <returns>Whether the turn has come.</returns>
    [Alias("Enter")]
    Task<bool> EnterAsync(long line, Guid turn);

    /// <summary>Lets a turn that has come last longer.</summary>
    [Alias("Keep")]
    Task KeepAsync(Guid turn, TimeSpan duration);

    /// <summary>Ends a turn, also one that has not come yet.</summary>
    [Alias("Leave")]
    Task LeaveAsync(Guid turn);
}
