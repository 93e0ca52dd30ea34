using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Queues;

/// <summary>Lets attempts pass the rule that <see cref="Delivery.CountsAgainst"/> names. Safe for concurrent use.</summary>
/// <remarks>
/// The queues of a rule that share a bucket form one line in each process, and only its first queue calls the bucket. A queue has one
/// place in that line, so the keys take turns. The lines of several silos take turns, too, because each reserves its next permit.
/// </remarks>
internal sealed class AttemptGate(Func<IThrottle> throttle, IRules rules, TimeProvider time, MonotonicClock clock, int seed)
{
    // A reset, a purchase or an edit can end a refusal early.
    private const long LongestPause = 10 * Ticks.PerSecond;

    // A permit that has waited longer for a connection could be used together with later ones.
    private const long FreshTicks = 20 * TimeSpan.TicksPerMillisecond;

    // Deliveries take different times to their receiver, so late ones arrive together with later ones.
    private const long HeadroomTicks = Ticks.PerSecond / 10;

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(5);

    private readonly Dictionary<LineName, Line> _lines = [];
    private readonly Backoff _backoff = new(seed);

    public GateOutlook OutlookOf(Rule rule, string key)
    {
        var request = RequestOf(rule, key);
        var other = FindRule(request);
        var name = LineOf(rule, other, request);
        var applied = other is null ? null : rules.Overrides.Find(other, name.Key, clock.Now) ?? other;
        var isPlain = applied is { Mode: RuleMode.Enforce, Percent: 100, HasOwnLimits: false } && applied.Cost == Cost.One;
        lock (_lines)
        {
            return new(_lines.GetValueOrDefault(name)?.ClosedUntil ?? 0, isPlain ? applied!.Limit : null);
        }
    }

    /// <summary>Looks at the bucket before work is refused because of it. It may have been reset or raised since its last answer.</summary>
    public async Task RefreshAsync(Rule rule, string key, DeliveryPace pace, CancellationToken cancellationToken)
    {
        var request = RequestOf(rule, key) with { MaxWait = TimeSpan.Zero };
        if (FindRule(request) is not { } other)
        {
            return;
        }

        var askedAt = clock.Now;
        var decision = await throttle().PeekAsync(request, cancellationToken).ConfigureAwait(false);
        var reading = GateReading.Of(decision, askedAt, isPeek: true);
        pace.Reading = reading;
        var name = LineOf(rule, other, request);
        lock (_lines)
        {
            _lines.GetValueOrDefault(name)?.ClosedUntil = reading is { Left: 0 } ? reading.MoreAt : 0;
        }
    }

    /// <summary>Waits until an attempt has a permit, and has entered its processor.</summary>
    /// <returns>False, after a pause, if no wait helps, as with a blocked key or an empty balance.</returns>
    public async Task<bool> PassAsync(Rule rule, string key, PreparedAttempt attempt, CancellationToken cancellationToken)
    {
        var request = RequestOf(rule, key);
        var name = LineOf(rule, FindRule(request), request);
        var line = Join(name);
        try
        {
            await line.First.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            Leave(name, line);
            throw;
        }

        try
        {
            if (await PassAsFirstAsync(line, request, attempt, cancellationToken).ConfigureAwait(false))
            {
                return true;
            }
        }
        finally
        {
            _ = AdmitNextAsync(name, line, RestAfter(attempt.Permit?.Decision));
        }

        await Task.Delay(TimerDelay.OfTask(LongestPause), time, cancellationToken).ConfigureAwait(false);
        return false;
    }

    /// <summary>Returns the key of the other rule's bucket. A value that the queue has hashed is not hashed again.</summary>
    private static string KeyOf(Rule rule, Rule other, Attributes attributes)
    {
        return BucketKey.Of([.. other.Key.Select(ValueOf)]);

        string ValueOf(KeyPart part)
        {
            var value = attributes.Find(part.Attribute) ?? "";
            return rule.Hashes(part.Attribute) ? part.Normalize(value) : part.ConvertAttribute(value);
        }
    }

    private static LineName LineOf(Rule rule, Rule? other, ThrottleRequest request) =>
        new(rule.Id, request.Rule!, other is null ? "" : KeyOf(rule, other, request.Attributes));

    /// <summary>
    /// Returns the ticks until a bucket has its headroom again: the refill of a moment, and half of its burst at most. This costs no rate.
    /// </summary>
    private static long RestAfter(Decision? grant)
    {
        if (grant?.Rule is not { Mode: RuleMode.Enforce, Limit.SteadyRates: [var rate] })
        {
            return 0;
        }

        var interval = rate.TicksFor(1);
        var headroom = Math.Min(grant.Limit / 2, HeadroomTicks / interval);
        return Math.Max(0, headroom - grant.Remaining) * interval;
    }

    private static string? ObstacleOf(Decision decision) => decision switch
    {
        { Error: not null } => "That rule cannot answer at the moment.",
        { IsAllowed: false, NeverFits: true, Rule.Limit: CreditsSpec } => $"That rule refuses them: the balance is {decision.Remaining}.",
        { IsAllowed: false, NeverFits: true } => $"That rule refuses them: {decision.NoWaitHelps}.",
        _ => null,
    };

    private async Task AdmitNextAsync(LineName name, Line line, long restTicks)
    {
        if (restTicks > 0)
        {
            await Task.Delay(TimerDelay.OfTask(restTicks), time, CancellationToken.None).ConfigureAwait(false);
        }

        line.First.Release();
        Leave(name, line);
    }

    private ThrottleRequest RequestOf(Rule rule, string key)
    {
        var values = rule.Key.Count == 1 ? [key] : BucketKey.Split(key);
        var attributes = rule.Key.Select(part => part.Attribute).Zip(values).DistinctBy(pair => pair.First);
        var request = new ThrottleRequest([.. attributes], MaxWait: MaxWait) { Rule = rule.Deliver!.CountsAgainst };

        // The engine hashes every attribute, so a hash must travel as a key.
        return rule.HashesKey() && FindRule(request) is { } other ? request with { Key = KeyOf(rule, other, request.Attributes) } : request;
    }

    private Rule? FindRule(ThrottleRequest request)
    {
        var set = rules.Current;
        var index = set.IndexOf(request.Rule!);
        return index < 0 ? null : set.Rules[index];
    }

    private async Task<bool> PassAsFirstAsync(Line line, ThrottleRequest request, PreparedAttempt attempt, CancellationToken token)
    {
        for (var refusals = 0; ;)
        {
            var decision = await TryAcquireAsync(request, attempt, token).ConfigureAwait(false);

            // Work can wait, so a rule that fails open lets nothing pass here.
            if (decision is { IsAllowed: true, Error: null })
            {
                line.ClosedUntil = 0;
                attempt.Permit = new(throttle(), decision);
                if (await EnterInTimeAsync(attempt, token).ConfigureAwait(false))
                {
                    return true;
                }

                await attempt.ReturnPermitAsync().ConfigureAwait(false);
                continue;
            }

            await attempt.GiveUpAsync().ConfigureAwait(false);
            if (decision is null or { NeverFits: true, Error: null })
            {
                return false;
            }

            // A lease usually ends long before the time in its refusal.
            var knowsTime = decision is { Error: null, Rule.Limit: not ConcurrencySpec };
            var wait = knowsTime ? decision.RetryAfter.Ticks : Ticks.PerSecond / 4;
            line.ClosedUntil = knowsTime ? Ticks.Add(clock.Now, wait) : 0;
            refusals++;
            await Task.Delay(TimerDelay.OfTask(PauseOf(wait, refusals)), time, token).ConfigureAwait(false);
        }
    }

    /// <summary>The pause varies, so that the same silo is not always the first to reserve a rare permit.</summary>
    private long PauseOf(long wait, int refusals)
    {
        var jitter = _backoff.After(1, Ticks.PerSecond / 10, LongestPause);
        return Math.Min(Ticks.Add(wait, jitter), _backoff.After(refusals, Ticks.PerSecond, LongestPause));
    }

    /// <returns>Null if the request cannot be made, as when its rule was just removed.</returns>
    private async ValueTask<Decision?> TryAcquireAsync(ThrottleRequest request, PreparedAttempt attempt, CancellationToken token)
    {
        try
        {
            var askedAt = clock.Now;
            var decision = await throttle().AcquireAsync(request, token).ConfigureAwait(false);
            attempt.Pace?.Reading = GateReading.Of(decision, askedAt, isPeek: false);
            attempt.Pace?.Obstacle = ObstacleOf(decision);
            return decision;
        }
        catch (Exception e)
        {
            token.ThrowIfCancellationRequested();
            attempt.Pace?.Obstacle = $"That rule cannot be asked: {e.GetType().Name}: {e.Message}";
            return null;
        }
    }

    private async ValueTask<bool> EnterInTimeAsync(PreparedAttempt attempt, CancellationToken token)
    {
        if (attempt.HasEntered)
        {
            return true;
        }

        var grantedAt = clock.Now;
        var entering = attempt.EnterAsync(token);
        var hasWaited = !entering.IsCompleted;
        await entering.ConfigureAwait(false);
        return !hasWaited || clock.Now - grantedAt <= FreshTicks;
    }

    private Line Join(LineName name)
    {
        lock (_lines)
        {
            var line = _lines.GetValueOrDefault(name) ?? new();
            _lines[name] = line;
            line.Length++;
            return line;
        }
    }

    private void Leave(LineName name, Line line)
    {
        lock (_lines)
        {
            line.Length--;
            if (line.Length == 0)
            {
                _lines.Remove(name);
            }
        }
    }

    /// <summary>The rule of the queues, and the rule and the key of their bucket.</summary>
    private readonly record struct LineName(string QueueRule, string Rule, string Key);

    private sealed class Line
    {
        /// <summary>Held by the first queue. Asynchronous waiters get it in their order.</summary>
        public SemaphoreSlim First { get; } = new(1);

        public int Length { get; set; }

        public long ClosedUntil { get; set; }
    }
}
