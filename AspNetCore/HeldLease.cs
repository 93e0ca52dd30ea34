using Throttle.Core;

namespace Throttle.AspNetCore;

/// <summary>A <see cref="PermitLease"/> that is known to hold a place. Requests without a <c>concurrency</c> rule allocate none.</summary>
internal sealed class HeldLease(PermitLease lease) : IAsyncDisposable
{
    /// <summary>Keeps the lease of a decision alive; null when it has none.</summary>
    public static HeldLease? Of(IThrottle throttle, Decision decision, TimeProvider time) =>
        decision.Lease is null ? null : new(new PermitLease(throttle, decision, time));

    /// <inheritdoc cref="PermitLease.DisposeAsync"/>
    public ValueTask DisposeAsync() => lease.DisposeAsync();
}
