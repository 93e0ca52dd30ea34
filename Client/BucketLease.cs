using Throttle.Core;
using Throttle.Core.Failures;
using Throttle.Grains.Interfaces;

namespace Throttle.Client;

/// <summary>
/// The <see cref="PermitLease"/> of a grain call. It keeps and renews the permits of a <c>concurrency</c> limit until it is disposed.
/// The permits of other limits stay spent, unless the caller returns them.
/// </summary>
public sealed class BucketLease : IAsyncDisposable
{
    private readonly GrainGrant _grant;
    private readonly LeaseTimer? _renewals;
    private volatile bool _hasEnded;

    internal BucketLease(GrainGrant grant)
    {
        _grant = grant;
        if (grant.IsLease)
        {
            _renewals = new(Reply.ValidAt, Reply.ExpiresAt - Reply.ValidAt, grant.Time, isClockOfBucket: true, RenewAsync);
        }
    }

    /// <summary>The bucket's answer.</summary>
    public BucketReply Reply => _grant.Reply;

    /// <summary>Whether the work may begin.</summary>
    public bool IsAllowed => Reply.IsAllowed;

    /// <summary>
    /// Whether disposal also returns the permits of a rate limit, a quota or a balance; false by default. To charge only for work that
    /// succeeds, set it before the work and clear it afterwards.
    /// </summary>
    public bool ReturnOnDispose { get; set; }

    /// <summary>Ends the lease, or gives the permits of any other limit back. Repeating the call is safe.</summary>
    /// <param name="cancellationToken">Stops waiting for the answer. The permits may still come back.</param>
    /// <returns>Whether this call has given permits back.</returns>
    /// <exception cref="FailureException">The return could not be stored.</exception>
    public async ValueTask<bool> ReturnAsync(CancellationToken cancellationToken = default)
    {
        _renewals?.Dispose();
        if (_hasEnded)
        {
            return false;
        }

        var isReturned = await _grant.ReturnAsync(cancellationToken).ConfigureAwait(false);
        _hasEnded = true;
        return isReturned;
    }

    /// <summary>Ends the lease. It never throws: in an outage, a lease expires by itself, and other permits stay spent.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_grant.IsLease || ReturnOnDispose)
        {
            Task returning = ReturnAsync(CancellationToken.None).AsTask();
            await returning.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // The renewal must not continue in the context of a test whose thread waits for it while it moves a virtual clock.
    private Task<long?> RenewAsync() => Task.Run(_grant.RenewAsync);
}
