using Throttle.Core.Buckets;

namespace Throttle.Core;

/// <summary>Tells a lease that is no longer held from one whose bucket has not answered, which <see cref="IThrottle"/> does not.</summary>
internal interface ILeaseAnswers
{
    /// <summary>Does the work of <see cref="IThrottle.EndLeaseAsync"/>.</summary>
    ValueTask<Answer<bool>> TryEndLeaseAsync(string lease, CancellationToken cancellationToken);

    /// <summary>Does the work of <see cref="IThrottle.RenewLeaseAsync"/>.</summary>
    ValueTask<Answer<DateTimeOffset?>> TryRenewLeaseAsync(string lease, CancellationToken cancellationToken);
}
