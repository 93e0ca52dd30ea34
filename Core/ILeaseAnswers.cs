using Throttle.Core.Buckets;

namespace Throttle.Core;

/// <summary>Ends and renews leases. Unlike <see cref="IThrottle"/>, it reports a bucket that does not answer as a failure.</summary>
internal interface ILeaseAnswers
{
    /// <summary>Does the work of <see cref="IThrottle.EndLeaseAsync"/>.</summary>
    ValueTask<Answer<bool>> TryEndLeaseAsync(string lease, CancellationToken cancellationToken);

    /// <summary>Does the work of <see cref="IThrottle.RenewLeaseAsync"/>.</summary>
    ValueTask<Answer<DateTimeOffset?>> TryRenewLeaseAsync(string lease, CancellationToken cancellationToken);
}
