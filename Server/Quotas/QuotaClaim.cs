using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Server.Envoy;

namespace Throttle.Server.Quotas;

/// <summary>The dealings of one subscription with the rules during one round. The steps run in the order in which they are written.</summary>
/// <param name="throttle">The throttle.</param>
/// <param name="subscription">The subscription.</param>
/// <param name="matched">Its rules; null if the proxy may not use them.</param>
/// <param name="isShadow">Whether requests are only counted.</param>
/// <param name="now">The instant of the round.</param>
internal sealed class QuotaClaim(IThrottle throttle, QuotaSubscription subscription, MatchedRules? matched, bool isShadow, long now)
{
    private const int MaxCalls = 1_000;

    private readonly QuotaAccount _account = subscription.Account;
    private bool _isRefused = true;
    private bool _hasOtherLimits;

    public QuotaSubscription Subscription => subscription;

    public QuotaSource[] Sources { get; private set; } = [];

    /// <summary>The requests to take from the rules.</summary>
    public long Wanted { get; set; }

    /// <summary>Whether the remaining steps are left out, so that the proxy keeps its quota.</summary>
    public bool IsDone { get; set; }

    /// <summary>Whether the proxy should forget the bucket.</summary>
    public bool IsAbandoned { get; private set; }

    private bool IsUnlimited => !_isRefused && Sources.Length == 0;

    private bool MustGo => subscription.IsForgotten(now) || (subscription.Demand == 0 && subscription.Stream.IsCrowded);

    private long Room => _isRefused ? 0 : Sources.Aggregate((long)uint.MaxValue, (least, source) => Math.Min(least, source.Permits / source.Price));

    /// <summary>After a report, gives back the unused permits, unless they still make a good quota.</summary>
    public async ValueTask SettleAsync()
    {
        if (!subscription.HasReported)
        {
            return;
        }

        var isEnough = _account.Credit >= subscription.Need && _account.Credit <= subscription.Assigned && 2 * _account.Credit > subscription.Assigned;
        if (isEnough && subscription is { IsToppedUp: false, RunsOutAt: Ticks.Never } && !_account.IsStale(now) && !subscription.IsIdle(now) && !MustGo)
        {
            await LookAsync().ConfigureAwait(false);
            IsDone = !_hasOtherLimits && (Room == 0 || _account.Credit >= QuotaSource.LeastBurst);
        }

        foreach (var unused in IsDone ? [] : _account.Withdraw())
        {
            await throttle.ReturnAsync(unused).ConfigureAwait(false);
        }
    }

    /// <summary>Reads the buckets of the rules.</summary>
    public async ValueTask LookAsync()
    {
        if (matched is not null)
        {
            var state = await throttle.LookAsync(matched).ConfigureAwait(false);
            _isRefused = !state.IsAllowed && !isShadow;
            Sources = _isRefused || isShadow ? [] :
            [
                .. state.Rules.Where(rule => rule is { Error: null, Rule: { Mode: RuleMode.Enforce, Limit.HasBuckets: true } })
                    .Select(rule => new QuotaSource(rule, matched.PriceOf(rule.Rule))).Where(source => source.Price > 0),
            ];
        }

        _hasOtherLimits = IsUnlimited != subscription.Assigned is null
            || !Sources.Select(source => (source.Name, source.Limit, source.Price)).SequenceEqual(subscription.Sources.Select(source => (source.Name, source.Limit, source.Price)));
    }

    /// <summary>Decides how many requests to ask for.</summary>
    /// <param name="burst">The requests that the rules can spare, whatever the demand.</param>
    /// <param name="runsOut">Whether the last quota is about to run out.</param>
    public void Plan(long burst, bool runsOut)
    {
        IsDone = !subscription.HasReported && !_hasOtherLimits && !runsOut;

        // Envoy lets the first request of a new bucket pass. So a bucket that its rules would refuse must stay.
        IsAbandoned = subscription.HasReported && (MustGo || (Room > _account.Debt && (subscription.IsIdle(now) || (subscription.Demand == 0 && burst == 0))));
        Wanted = IsDone || IsAbandoned || IsUnlimited ? 0 : Math.Min(Room, _account.Debt + Math.Max(subscription.Need, burst));
    }

    /// <summary>Takes the permits, and sends them as the new quota.</summary>
    public async ValueTask AssignAsync()
    {
        // Shadow rules count the requests that passed without a quota.
        if ((IsUnlimited || IsAbandoned) && matched is not null && _account.ClearDebt() is > 0 and var used)
        {
            await throttle.ChargeAsync(matched, used).ConfigureAwait(false);
        }

        var before = _account.Credit;
        await TakeAsync().ConfigureAwait(false);
        if (!IsAbandoned && (subscription.HasReported || _hasOtherLimits || _account.Credit > before))
        {
            subscription.Assign(IsUnlimited ? null : _account.Credit - before, now);
        }
    }

    /// <summary>Takes as many of the wanted requests as possible. Other callers may have been faster.</summary>
    private async ValueTask TakeAsync()
    {
        var wait = Array.Exists(Sources, source => source.IsSmall) ? QuotaRounds.Period : TimeSpan.Zero;
        var piece = Sources.Aggregate(Wanted, (least, source) => Math.Min(least, source.State.Limiter.Limit / source.Price));
        for (var calls = 0; piece > 0 && calls < MaxCalls; calls++)
        {
            var decision = await throttle.TakeAsync(matched!, piece, wait).ConfigureAwait(false);
            if (decision.IsAllowed)
            {
                _account.Add(decision, piece, now);
                Wanted -= piece;
            }

            piece = decision.Error is not null ? 0 : decision.IsAllowed ? Math.Min(piece, Wanted) : piece / 2;
        }
    }
}
