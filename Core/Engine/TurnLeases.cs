using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>The leases of a caller with an id while it waits for a new turn. It holds no place that it can give up.</summary>
/// <remarks>A lease that another call of the id shares cannot go back, so it is renewed.</remarks>
internal sealed class TurnLeases : IDisposable
{
    private readonly IBuckets _buckets;
    private readonly BucketRequests _request;
    private readonly OnceRequest _once;
    private readonly List<int> _own;
    private readonly Dictionary<int, LeaseTimer> _shared;

    public TurnLeases(IBuckets buckets, MonotonicClock clock, BucketRequests request)
    {
        _buckets = buckets;
        _request = request;
        _once = request.Once!;
        var leased = request.Where(place => request.Calls[place].IsLeased && request.PermitsOf(place) > 0);
        _own = leased.FindAll(place => !_once.IsRepeated(request.Calls[place]));
        _shared = leased.Except(_own).ToDictionary(place => place, place => StartRenewals(place, clock));
    }

    /// <summary>Gives the caller's own leases back.</summary>
    /// <returns>The ids of their rules, which the turn must ask.</returns>
    public async Task<List<string>> ReleaseAsync()
    {
        foreach (var place in _own)
        {
            await _once.WithdrawAsync(_request.Calls[place], WithdrawCause.Refused).ConfigureAwait(false);
        }

        return _own.ConvertAll(place => _request.Calls[place].Rule.Id);
    }

    /// <summary>Puts the leases of a granted turn into the answers of the request.</summary>
    /// <param name="turn">The decision of the turn; null if its rules have been removed.</param>
    /// <returns>False if a shared lease has ended, so that the caller needs another turn, with a place.</returns>
    public async Task<bool> TryResumeAsync(Decision? turn)
    {
        foreach (var place in _own)
        {
            _request.Answers[place] = await AdoptAsync(place, turn?.Rules ?? []).ConfigureAwait(false);
        }

        var hasAll = true;
        foreach (var (place, renewals) in _shared.ToList())
        {
            var granted = _request.Answers[place].Value;
            var renewed = await RenewAsync(_request.Calls[place], granted.Grant).ConfigureAwait(false);
            if (renewed.Value is { } endsAt)
            {
                _request.Answers[place] = new(granted.With(granted.Grant with { ExpiresAt = endsAt }));
            }
            else if (renewed.IsAnswered)
            {
                renewals.Dispose();
                _shared.Remove(place);
                _own.Add(place);
                hasAll = false;
            }
        }

        return hasAll;
    }

    public void Dispose()
    {
        foreach (var renewals in _shared.Values)
        {
            renewals.Dispose();
        }
    }

    private LeaseTimer StartRenewals(int place, MonotonicClock clock)
    {
        var call = _request.Calls[place];
        var lease = _request.Answers[place].Value.Grant;
        return new(clock.Now, call.Rule.Limit.RefillTicks, clock.Time, isClockOfBucket: true, RenewOnceAsync);

        async Task<long?> RenewOnceAsync() => (await RenewAsync(call, lease).ConfigureAwait(false)).Value;
    }

    private ValueTask<Answer<long?>> RenewAsync(in BucketCall call, in Grant lease) =>
        _buckets.RunAsync(call, new RenewOp(lease.LeaseId), CancellationToken.None);

    private async Task<Answer<LimiterDecision>> AdoptAsync(int place, IReadOnlyList<RuleDecision> turn)
    {
        var call = _request.Calls[place];
        var taken = turn.FirstOrDefault(answer => answer.Rule.BucketsId == call.Rule.BucketsId && answer.Key == call.Key);
        if (taken.Lease is null)
        {
            // The rule has failed open, or an edit has lifted it.
            return new(_request.Answers[place].Value.With(default(Grant)));
        }

        var noted = await _once.AdoptAsync(call, taken.Limiter.Grant).ConfigureAwait(false);
        return noted.IsGranted() ? noted : new(taken.Limiter);
    }
}
