using Microsoft.Extensions.Logging;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Queues;

/// <summary>Keeps the <see cref="QueueClaim"/> of a silo up to date while its rules have a stored queue.</summary>
internal sealed class QueueClaimWatch(
    SiloContext silo, ILocalSiloDetails self, IClusterMembershipService members, ILogger<QueueClaim> log) : IHealthWarning
{
    private static readonly TimeSpan LongestRelease = TimeSpan.FromSeconds(2);

    // Null if no other cluster can use the store.
    private readonly QueueClaim? _claim =
        silo.IsStorageInMemory || silo.Options.IsAlone
            ? null
            : new(silo.Storage, self.ClusterId, silo.RealTime, log);

    /// <inheritdoc cref="QueueClaim.TakenOver"/>
    public event Action? TakenOver
    {
        add => _claim?.TakenOver += value;
        remove => _claim?.TakenOver -= value;
    }

    /// <inheritdoc cref="QueueClaim.IsElsewhere"/>
    public bool IsElsewhere => _claim?.IsElsewhere == true && HasStoredQueue;

    public string? Warning => IsElsewhere ? _claim!.Warning : null;

    private bool HasStoredQueue => silo.Rules.Current.Rules.Any(rule => rule.Limit is QueueSpec && rule.IsPersisted());

    public void Start()
    {
        if (_claim is null)
        {
            return;
        }

        Look();
        silo.Loops.Repeat("The watch for other clusters on the store", () => QueueClaim.Interval, Look);
    }

    /// <inheritdoc cref="QueueClaim.RequireAsync"/>
    public ValueTask RequireAsync() => _claim?.RequireAsync() ?? default;

    /// <returns>The reason why this cluster may not deliver stored work, or null.</returns>
    public async ValueTask<Failure?> CheckAsync()
    {
        var checking = TryRequireAsync();
        return await checking.InTimeAsync(silo, CancellationToken.None);
    }

    /// <summary>Gives the claim up if this silo is the last one. After a failure, the next cluster only waits longer.</summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        var others = members.CurrentSnapshot.Members.Values.Where(member => !member.SiloAddress.Equals(self.SiloAddress));
        var isLast = !others.Any(member => member.Status is SiloStatus.Joining or SiloStatus.Active);
        if (_claim is not null && isLast && !cancellationToken.IsCancellationRequested)
        {
            await _claim.ReleaseAsync().WaitAsync(LongestRelease, silo.RealTime, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<Failure?> TryRequireAsync()
    {
        try
        {
            await RequireAsync();
            return null;
        }
        catch (Exception e)
        {
            return silo.Failures.Tell(FailureReason.Storage, QueueClaimRecord.GrainType, e);
        }
    }

    private void Look()
    {
        if (HasStoredQueue)
        {
            // An outage of the store is reported elsewhere.
            _claim!.LookAsync().Ignore();
        }
    }
}
