using Microsoft.Extensions.Logging;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Server.Access;
using Throttle.Server.Envoy;

namespace Throttle.Server.Quotas;

/// <summary>Finds new quotas for many subscriptions together, so that those with a common limit get equal shares. One round runs at a time.</summary>
internal sealed partial class QuotaRounds(IThrottle throttle, IRules rules, EnvoyOptions options, EnvoyWarnings warnings, ILogger<QuotaRounds> log)
{
    /// <summary>The time between two rounds for quotas that run out before the next report.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    private const int MaxCallsAtOnce = 256;

    // The number of subscriptions that each bucket of a rule pays for.
    private readonly Dictionary<(string Rule, string Key), int> _sharers = [];
    private long _ticks;

    /// <summary>Whether a quota will be used up before the next period.</summary>
    public static bool RunsOut(QuotaSubscription subscription, long now) => subscription.RunsOutAt < now + Period.Ticks;

    /// <summary>Runs a round.</summary>
    /// <param name="subscriptions">The subscriptions that may need a new quota.</param>
    /// <param name="isTick">Whether they include all that run out. Otherwise the round leaves the shares of the absent ones.</param>
    /// <param name="now">The current instant.</param>
    public async Task RunAsync(IEnumerable<QuotaSubscription> subscriptions, bool isTick, long now)
    {
        _ticks += isTick ? 1 : 0;
        QuotaClaim[] claims = [.. subscriptions.Select(one => new QuotaClaim(throttle, one, Match(one), options.Shadow, now))];
        await ForEachAsync(claims, claim => claim.SettleAsync(), now).ConfigureAwait(false);
        await ForEachAsync(claims, claim => claim.LookAsync(), now).ConfigureAwait(false);
        var open = Array.FindAll(claims, claim => !claim.IsDone);
        Array.ForEach(open, claim => Register(claim.Subscription, claim.Sources));
        foreach (var claim in open)
        {
            claim.Plan(claim.Sources.Select(source => source.BurstFor(_sharers[source.Name])).DefaultIfEmpty(1).Min(), RunsOut(claim.Subscription, now));
        }

        Divide(open, isTick);
        await ForEachAsync(open, claim => claim.AssignAsync(), now).ConfigureAwait(false);
        foreach (var claim in claims)
        {
            claim.Subscription.HasReported = false;
            if (claim.IsAbandoned)
            {
                Abandon(claim.Subscription);
            }
        }
    }

    /// <summary>Ends a subscription. Permits that it still holds count as used, because the proxy may have used them.</summary>
    public void Abandon(QuotaSubscription subscription)
    {
        Register(subscription, []);
        subscription.Stream.Abandon(subscription);
    }

    [LoggerMessage(1, LogLevel.Error, "A quota could not be assigned. Its bucket is denied until the next attempt")]
    private static partial void LogFailure(ILogger log, Exception exception);

    private MatchedRules? Match(QuotaSubscription one)
    {
        var set = rules.Current;
        var matched = new MatchedRules(set, one.Stream.Domain, one.Descriptor, options);
        warnings.NoteLeases(matched);
        return one.Stream.Caller is { Token: { IsLimited: true } token } && matched.RequestsFor(0).Any(request => token.FindUncovered(set, request) is not null) ? null : matched;
    }

    private void Register(QuotaSubscription subscription, QuotaSource[] sources)
    {
        foreach (var source in sources)
        {
            _sharers[source.Name] = _sharers.GetValueOrDefault(source.Name) + 1;
        }

        foreach (var source in subscription.Sources)
        {
            if (--_sharers[source.Name] == 0)
            {
                _sharers.Remove(source.Name);
            }
        }

        subscription.Sources = sources;
    }

    /// <summary>Lowers the claims on each shared bucket to what it has. Narrow limits go first, so that wider ones divide what can be used.</summary>
    private void Divide(QuotaClaim[] claims, bool isTick)
    {
        var groups = claims.SelectMany(claim => claim.Sources.Select(source => (Claim: claim, Source: source)))
            .Where(pair => _sharers[pair.Source.Name] > 1).GroupBy(pair => pair.Source.Name, (_, pairs) => pairs.ToArray());
        foreach (var group in groups.OrderBy(group => group.Length))
        {
            var (requests, sharers) = (group.Max(pair => pair.Source.Permits / pair.Source.Price), _sharers[group[0].Source.Name]);
            var total = isTick ? requests : (long)((((Int128)requests * group.Length) + sharers - 1) / sharers);
            var shares = QuotaShares.Divide(Array.ConvertAll(group, pair => pair.Claim.Wanted), total, (int)((Int128)_ticks * total % group.Length));
            for (var i = 0; i < group.Length; i++)
            {
                group[i].Claim.Wanted = shares[i];
            }
        }
    }

    private async Task ForEachAsync(QuotaClaim[] claims, Func<QuotaClaim, ValueTask> step, long now)
    {
        Exception? failure = null;
        foreach (var chunk in claims.Where(claim => !claim.IsDone).Chunk(MaxCallsAtOnce))
        {
            await Task.WhenAll(chunk.Select(async claim =>
            {
                try
                {
                    await step(claim).ConfigureAwait(false);
                }
                catch (Exception e)
                {
                    // The old quota may have been given back, so it must not stay in use.
                    (failure, claim.IsDone) = (e, true);
                    claim.Subscription.Assign(options.Shadow ? null : 0, now);
                }
            })).ConfigureAwait(false);
        }

        if (failure is not (null or ObjectDisposedException))
        {
            LogFailure(log, failure);
        }
    }
}
