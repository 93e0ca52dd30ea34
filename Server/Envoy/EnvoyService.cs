using Throttle.Core.Buckets;
using Throttle.Core.Failures;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;
using Throttle.Core.Time;
using Throttle.Server.Http;

namespace Throttle.Server.Envoy;

/// <summary>Decides requests: it matches their descriptors, asks the buckets, and combines the answers.</summary>
internal sealed class EnvoyService(
    EnvoyConfigSource source, EnvoyOptions options, IInlineLimits limits, EnvoyMeter meter, ThrottleApiOptions api)
{
    /// <summary>The space of the buckets' keys.</summary>
    public const string Space = "envoy";

    // Proxies use this domain on purpose to reach the rules.
    private const string DomainOfRules = "throttle";

    private readonly EnvoyWrittenKeys _writtenKeys = new(limits);

    /// <summary>Returns whether the configuration has a domain, and counts the request if not.</summary>
    public bool Claim(string domain)
    {
        var isKnown = source.Current.HasDomain(domain);
        if (!isKnown && domain is not DomainOfRules)
        {
            meter.CountUnknownDomain();
        }

        return isKnown;
    }

    /// <summary>Decides one request. Each descriptor is decided separately.</summary>
    /// <exception cref="FailureException">A bucket did not answer.</exception>
    public async ValueTask<(EnvoyVerdict Verdict, EnvoyPlan Plan)> DecideAsync(EnvoyRequest request, CancellationToken cancellationToken)
    {
        var config = source.Current;
        var readings = new EnvoyReadings(config, request, options.Spellings);
        var plan = EnvoyPlan.Of(config, readings.Request);
        await KeepWrittenKeysAsync(config, readings.Request, plan, cancellationToken).ConfigureAwait(false);
        var calls = CallsOf(plan, readings.Request);
        var looksFirst = options.AllOrNone || readings.AreSeveral;
        var uncounted = looksFirst ? await LeaveUncountedAsync(plan, readings, calls, cancellationToken).ConfigureAwait(false) : [];
        var answers = await AskAsync(calls, cancellationToken).ConfigureAwait(false);
        var verdict = EnvoyVerdict.Of(plan, StatusesOf(plan, readings.Request, answers, uncounted), options.Shadow, options.Quota);
        if (verdict.IsShadowed)
        {
            meter.CountGlobalShadow();
        }

        return (readings.Fold(verdict), plan);
    }

    private async ValueTask KeepWrittenKeysAsync(
        EnvoyConfig config, EnvoyRequest request, EnvoyPlan plan, CancellationToken cancellationToken)
    {
        for (var i = 0; i < plan.Matches.Length; i++)
        {
            var shared = plan.Matches[i];
            if (shared is not null && EnvoyWrittenKeys.FindWritten(config, request.Domain, request.Descriptors[i], shared) is { } written)
            {
                var chosen = await _writtenKeys.ChooseAsync(written, shared, cancellationToken).ConfigureAwait(false);
                plan.Matches[i] = Answered(chosen);
            }
        }
    }

    private InlineCall[] CallsOf(EnvoyPlan plan, EnvoyRequest request)
    {
        var calls = new List<InlineCall>(plan.Matches.Length);
        for (var i = 0; i < plan.Matches.Length; i++)
        {
            if (plan.Matches[i] is { Limit.Spec: { } spec } match)
            {
                var descriptor = request.Descriptors[i];
                calls.Add(new(Space, match.BucketKey, spec, request.HitsOf(descriptor))
                {
                    Action = descriptor.IsNegative ? InlineAction.GiveBack : options.CountsRefused(descriptor) ? InlineAction.Drain : InlineAction.Take,
                });
            }
        }

        return [.. calls];
    }

    /// <summary>
    /// Checks all buckets before hits are counted. If the request will be refused, the calls that fit are changed so that they take nothing,
    /// unless their hits may have been used. Taking the hits and giving them back would be wrong, because a new window could begin in between.
    /// </summary>
    /// <remarks>Without <see cref="EnvoyOptions.AllOrNone"/>, this spares only the other readings of a refused descriptor.</remarks>
    /// <returns>The indexes of the changed calls.</returns>
    private async ValueTask<HashSet<int>> LeaveUncountedAsync(
        EnvoyPlan plan, EnvoyReadings readings, InlineCall[] calls, CancellationToken cancellationToken)
    {
        var looked = await AskAsync(Array.ConvertAll(calls, call => call with { Permits = 0, Action = InlineAction.Take }), cancellationToken).ConfigureAwait(false);
        bool Fits(int i) => calls[i].Action == InlineAction.GiveBack || looked[i].Remaining >= Math.Max(1, calls[i].Permits);

        // A spent limit does not always refuse the request: it may be in shadow mode, or one of several quotas.
        var next = 0;
        var expected = Array.ConvertAll(
            plan.Matches, match => new EnvoyStatus(null, match is not null && (match.Limit.Spec is null || !Fits(next++)) && !match.Limit.IsShadow, 0, 0));
        if (!EnvoyVerdict.Of(plan, expected, isShadow: false, options.Quota).IsOver)
        {
            return [];
        }

        var descriptors = Enumerable.Range(0, plan.Matches.Length).ToList();
        var refused = descriptors.Where(i => expected[i].IsOver).Select(readings.OriginOf).ToHashSet();
        var origins = descriptors.Where(i => plan.Matches[i] is { Limit.Spec: not null }).Select(readings.OriginOf).ToList();
        var spared = Enumerable.Range(0, calls.Length).Where(i => options.AllOrNone || refused.Contains(origins[i]));
        var fitting = spared.Where(i => calls[i].Action == InlineAction.Take && Fits(i)).ToHashSet();
        foreach (var i in fitting)
        {
            calls[i] = calls[i] with { Permits = 0 };
        }

        return fitting;
    }

    private async ValueTask<LimiterDecision[]> AskAsync(InlineCall[] calls, CancellationToken cancellationToken)
    {
        if (calls.Length == 0)
        {
            return [];
        }

        if (calls.Length == 1)
        {
            return limits.TryAsk(calls[0], out var decision)
                ? [decision]
                : [Answered(await limits.AskAsync(calls[0], cancellationToken).ConfigureAwait(false))];
        }

        return Array.ConvertAll(await limits.AskEachAsync(calls, cancellationToken).ConfigureAwait(false), Answered);
    }

    private TResult Answered<TResult>(Answer<TResult> answer)
    {
        if (answer.Error is null)
        {
            return answer.Value!;
        }

        // The status is 503, because this is not the caller's mistake. Envoy's own service answers 400.
        meter.CountError();
        throw new FailureException(answer.Error);
    }

    private EnvoyStatus[] StatusesOf(EnvoyPlan plan, EnvoyRequest request, LimiterDecision[] answers, HashSet<int> uncounted)
    {
        var statuses = new EnvoyStatus[plan.Matches.Length];
        var answer = 0;
        for (var i = 0; i < statuses.Length; i++)
        {
            var hits = (ulong)request.HitsOf(request.Descriptors[i]);
            statuses[i] = plan.Matches[i] is not { } match ? plan.IsUnlimited[i] ? EnvoyStatus.Unlimited : EnvoyStatus.NoLimit
                : request.Descriptors[i].IsNegative ? GaveBack(match, match.Limit.Spec is null ? null : answers[answer++])
                : match.Limit.Spec is null ? Refuse(match, hits)
                : uncounted.Contains(answer) ? GaveBack(match, answers[answer++])
                : StatusOf(match, hits, answers[answer++]);
        }

        return statuses;
    }

    /// <summary>
    /// Returns the status after hits were given back. They are never over a limit, and are not counted as hits. A limit of 0 has no bucket for them.
    /// </summary>
    private EnvoyStatus GaveBack(EnvoyMatch match, LimiterDecision? decision) => new(
        match.Limit,
        IsOver: false,
        (uint)(decision?.Remaining ?? 0),
        decision is { ResetAfterTicks: > 0 and var ticks } ? Seconds(ticks) : SecondsToEnd(match.Limit.Unit));

    /// <summary>Returns the status for a limit of 0.</summary>
    private EnvoyStatus Refuse(EnvoyMatch match, ulong hits)
    {
        meter.Count(match, 0, hits);
        return new EnvoyStatus(match.Limit, !match.Limit.IsShadow, 0, SecondsToEnd(match.Limit.Unit));
    }

    /// <remarks>A request with 0 hits asks whether there is room. It is over the limit if no hits remain.</remarks>
    private EnvoyStatus StatusOf(EnvoyMatch match, ulong hits, in LimiterDecision decision)
    {
        var isOver = hits == 0 ? decision.Remaining == 0 : !decision.IsAllowed;
        var used = (ulong)(decision.Limit - decision.Remaining);
        meter.Count(match, decision.IsAllowed ? used - Math.Min(used, hits) : used, hits);
        var reset = decision.ResetAfterTicks > 0 ? Seconds(decision.ResetAfterTicks) : SecondsToEnd(match.Limit.Unit);
        return new EnvoyStatus(match.Limit, isOver && !match.Limit.IsShadow, (uint)decision.Remaining, reset);
    }

    /// <summary>Returns the seconds until the end of the current window, for an unused bucket.</summary>
    private long SecondsToEnd(EnvoyUnit unit)
    {
        var now = api.Clock.GetUtcNow().UtcTicks;
        return Seconds(new FixedGrid(EnvoyUnits.TicksOf(unit)).At(now).End - now);
    }

    private static long Seconds(long ticks) => (ticks + Ticks.PerSecond - 1) / Ticks.PerSecond;
}
