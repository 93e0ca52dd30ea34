using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Usage;

/// <summary>A direct request that waits. It may span several calls, and counts once. Use it only on the grain's scheduler.</summary>
internal sealed class DirectWait(DirectUsage usage, DirectRequest request)
{
    private bool _isCounted;

    /// <summary>Counts the reply to one of the calls, if it is the final one.</summary>
    public void Count(in WaitReply waited)
    {
        if (waited.Status == WaitStatus.Answered && !_isCounted)
        {
            _isCounted = true;
            usage.Count(request, waited.Reply);
        }
    }
}
