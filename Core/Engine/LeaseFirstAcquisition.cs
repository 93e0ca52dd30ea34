using System.ComponentModel;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>
/// Takes permits from several buckets, some of which grant leases, for a caller that may wait. First it waits in line for each lease, in
/// the order of the rules. Then it takes all other permits at once. If any bucket refuses, the leases are ended.
/// </summary>
/// <remarks>It uses only <see cref="IBuckets"/>, so the buckets may be local or remote.</remarks>
/// <param name="buckets">The buckets.</param>
/// <param name="clock">Tells how much of the wait is left.</param>
/// <param name="calls">The buckets and the permits.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class LeaseFirstAcquisition(IBuckets buckets, MonotonicClock clock, BucketCall[] calls)
{
    private readonly Answer<LimiterDecision>[] _answers = new Answer<LimiterDecision>[calls.Length];
    private readonly List<int> _held = [];
    private readonly List<int> _refusing = [];

    /// <summary>Whether these calls need this procedure when the caller may wait this long.</summary>
    public static bool IsNeeded(BucketCall[] calls, long maxWaitTicks) => maxWaitTicks > 0 && Array.Exists(calls, IsLeased);

    /// <summary>Takes all permits or none, like <see cref="IBuckets.AcquireAllAsync"/>. Call it once for each object.</summary>
    public async Task<Answer<LimiterDecision>[]> AcquireAsync(long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken)
    {
        var deadline = Ticks.Add(clock.Now, maxWaitTicks);
        if (await IsRefusedAsync(maxWaitTicks, cancellationToken).ConfigureAwait(false))
        {
            return _answers;
        }

        try
        {
            await TakeLeasesAsync(deadline, cancellationToken).ConfigureAwait(false);
            await TakeOthersAsync(deadline, waitUntilDue, cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            await EndLeasesAsync().ConfigureAwait(false);
            throw;
        }

        if (_refusing.Count > 0)
        {
            await EndLeasesAsync().ConfigureAwait(false);
            await ShowAsync(Places(i => !_refusing.Contains(i)), cancellationToken).ConfigureAwait(false);
        }

        return _answers;
    }

    private static bool IsLeased(BucketCall call) => call.Rule.Limit is ConcurrencySpec;

    private bool Stops(int place) => _answers[place].Stops(calls[place].Rule);

    private int[] Places(Predicate<int> isMeant) => [.. Enumerable.Range(0, calls.Length).Where(i => isMeant(i))];

    private long Left(long deadline) => Math.Max(0, deadline - clock.Now);

    /// <summary>Whether a rule without leases already refuses, so that waiting for leases is pointless.</summary>
    private async Task<bool> IsRefusedAsync(long maxWaitTicks, CancellationToken cancellationToken)
    {
        await Task.WhenAll(calls.Select(async (call, i) =>
            _answers[i] = await buckets.RunAsync(call, new PeekOp(call.Permits, maxWaitTicks), cancellationToken).ConfigureAwait(false))).ConfigureAwait(false);
        if (Places(i => !IsLeased(calls[i]) && Stops(i)).Length == 0)
        {
            return false;
        }

        await ShowAsync(Places(i => _answers[i].IsGranted()), cancellationToken).ConfigureAwait(false);
        return true;
    }

    private async Task TakeLeasesAsync(long deadline, CancellationToken cancellationToken)
    {
        foreach (var i in Places(i => IsLeased(calls[i])))
        {
            _answers[i] = await buckets.AcquireAsync(calls[i], Left(deadline), waitUntilDue: true, cancellationToken).ConfigureAwait(false);
            if (Stops(i))
            {
                _refusing.Add(i);
                return;
            }

            _held.Add(i);
        }
    }

    private async Task TakeOthersAsync(long deadline, bool waitUntilDue, CancellationToken cancellationToken)
    {
        var others = Places(i => !IsLeased(calls[i]));
        if (others.Length == 0 || _refusing.Count > 0)
        {
            return;
        }

        var taken = await buckets.AcquireAllAsync(
            Array.ConvertAll(others, i => calls[i]), Left(deadline), waitUntilDue, cancellationToken).ConfigureAwait(false);
        for (var i = 0; i < others.Length; i++)
        {
            _answers[others[i]] = taken[i];
        }

        _refusing.AddRange(others.Where(Stops));
    }

    private async Task EndLeasesAsync()
    {
        foreach (var i in _held.Where(i => _answers[i].IsGranted()))
        {
            await buckets.RunAsync(calls[i], new ReturnOp(_answers[i].Value.Grant), CancellationToken.None).ConfigureAwait(false);
        }
    }

    /// <summary>Replaces the answers at these indexes by the current state of their buckets.</summary>
    private Task ShowAsync(int[] places, CancellationToken cancellationToken) => Task.WhenAll(places.Select(async i =>
        _answers[i] = await buckets.RunAsync(calls[i], new PeekOp(0), cancellationToken).ConfigureAwait(false)));
}
