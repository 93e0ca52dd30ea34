namespace Throttle.Core.Queues;

/// <summary>The permit that another rule has given to an attempt.</summary>
internal sealed class AttemptPermit(IThrottle throttle, Decision decision)
{
    /// <summary>Gives the permit back, because no attempt has used it.</summary>
    public async Task ReturnAsync() => await throttle.ReturnAsync(decision, CancellationToken.None).ConfigureAwait(false);

    /// <summary>Frees the place under a <c>concurrency</c> rule after the attempt.</summary>
    public async Task EndAsync()
    {
        if (decision.Lease is { } lease)
        {
            await throttle.EndLeaseAsync(lease, CancellationToken.None).ConfigureAwait(false);
        }
    }
}
