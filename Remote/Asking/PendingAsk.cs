using Throttle.Remote.Protocol;

namespace Throttle.Remote.Asking;

/// <summary>A request that awaits its answer. Its continuations run elsewhere, because the next answer must not wait for them.</summary>
internal sealed class PendingAsk(AcquireEachRequest request, int bytes) : TaskCompletionSource<AcquireEachResponse>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    public AcquireEachRequest Request => request;

    /// <summary>The size of the request, without its number.</summary>
    public int Bytes => bytes;

    /// <summary>Whether it stays open after its answer; see <see cref="KeptAnswer"/>.</summary>
    public bool IsKept { get; set; }

    /// <summary>The stream that carries the request; null while no server can have seen it.</summary>
    public AskStream? Stream { get; set; }
}
