namespace Throttle.Core.Queues;

/// <summary>The permit that another rule has given to an attempt.</summary>
internal sealed class AttemptPermit(IThrottle throttle, Decision decision) : IAsyncDisposable
{
    private readonly PermitLease _lease = new(throttle, decision);

    public Decision Decision => decision;

    /// <summary>Gives the permit back, because no attempt has used it.</summary>
    public async Task ReturnAsync()
    {
        await using (_lease.ConfigureAwait(false))
        {
            await throttle.ReturnAsync(decision, CancellationToken.None).ConfigureAwait(false);
        }
    }

    /// <summary>Frees the place under a <c>concurrency</c> rule after the attempt. Until then, its lease is renewed.</summary>
    public ValueTask DisposeAsync() => _lease.DisposeAsync();
}
