using Throttle.Core;

namespace Throttle.Server.Remote;

/// <summary>
/// The decisions for one message, which its client may still abandon. The client can do that before or after they are made.
/// Either way, only one caller learns that it must take the permits back. Safe for concurrent use.
/// </summary>
internal sealed class UnconfirmedAnswer(ulong number, int requests)
{
    private static readonly List<Decision> Abandoned = [];

    private IReadOnlyList<Decision>? _decisions;

    public ulong Number => number;

    /// <summary>The number of requests in the message.</summary>
    public int Requests => requests;

    /// <summary>Keeps the decisions, unless the client has abandoned them.</summary>
    public bool TryKeep(IReadOnlyList<Decision> decisions) => Interlocked.CompareExchange(ref _decisions, decisions, null) is null;

    /// <returns>The decisions to take back; null if there are none yet.</returns>
    public IReadOnlyList<Decision>? Abandon() => Interlocked.Exchange(ref _decisions, Abandoned);
}
