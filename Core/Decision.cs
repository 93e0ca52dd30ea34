using System.Runtime.CompilerServices;
using Throttle.Core.Buckets;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core;

/// <summary>The answer to one request: the combined answers of all matching rules.</summary>
/// <remarks>
/// <see cref="Rule"/>, <see cref="Limit"/> and similar properties describe the decisive rule. Among the enforced rules, that is the one
/// that refused (if several did, the one with the longest wait), or else the one with the fewest permits remaining.
/// </remarks>
public sealed partial class Decision
{
    private readonly LimiterDecision _limiter;
    private readonly RuleDecision[]? _all;
    private readonly long _at;
    private readonly long _delayTicks;
    private AnswerOfId? _ofId;

    /// <summary>Creates the answer for a request that matched no rule.</summary>
    internal Decision(long at, bool isAllowed = true)
    {
        IsAllowed = isAllowed;
        Key = "";
        _at = at;
    }

    /// <summary>Creates the answer of one enforced rule.</summary>
    internal Decision(Rule rule, string key, in LimiterDecision limiter, long at)
    {
        IsAllowed = limiter.IsAllowed;
        Rule = rule;
        Key = key;
        _limiter = limiter;
        _at = at;
        _delayTicks = limiter.DelayTicks;
    }

    /// <summary>Creates the answer of one enforced rule, which may be an error.</summary>
    internal Decision(in RuleDecision single, long at)
        : this(single.Rule, single.Key, single.Limiter, at)
    {
        IsAllowed = single.IsAllowed;
        Error = single.Error;
    }

    /// <summary>Creates the answer of several rules, or of a shadow rule.</summary>
    internal Decision(RuleDecision[] all, int decisive, bool isAllowed, long delayTicks, long at, RequestNote? request = null, GrantedCall? granted = null)
    {
        _ofId = request is null ? null : new(request, granted, granted is { IsRepeat: true });
        IsAllowed = isAllowed;
        Key = "";
        _all = all;
        (_at, _delayTicks) = (at, delayTicks);
        if (decisive >= 0)
        {
            (Rule, Key, Error, _limiter) = (all[decisive].Rule, all[decisive].Key, all[decisive].Error, all[decisive].Limiter);
        }
    }

    /// <summary>Creates a decision that another process has made.</summary>
    /// <param name="request">The request. If it had an id, the decision can be settled.</param>
    /// <param name="rules">The answers of all rules that matched, in the order of the rules.</param>
    /// <param name="decisive">The index of the decisive rule; -1 if no enforced rule matched.</param>
    /// <param name="isAllowed">See <see cref="IsAllowed"/>.</param>
    /// <param name="delay">See <see cref="Delay"/>.</param>
    /// <param name="at">See <see cref="At"/>.</param>
    public static Decision Of(
        in ThrottleRequest request, IReadOnlyList<RuleDecision> rules, int decisive, bool isAllowed, TimeSpan delay, DateTimeOffset at)
    {
        ArgumentNullException.ThrowIfNull(rules);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(decisive, rules.Count);
        return new([.. rules], decisive, isAllowed, delay.Ticks, at.UtcTicks, request.Id is null ? null : RequestNote.Of(request));
    }

    /// <summary>Whether the request may proceed, after <see cref="Delay"/>.</summary>
    public bool IsAllowed { get; }

    /// <summary>
    /// How long to wait before proceeding; zero when refused, and after <see cref="IThrottle.AcquireAsync"/>, which has already waited.
    /// </summary>
    public TimeSpan Delay => Ticks.ToTimeSpan(_delayTicks);

    /// <summary>
    /// The instant from which an allowed request may proceed; needed to return its permits later. When refused, the current time.
    /// </summary>
    public DateTimeOffset At => Ticks.ToInstant(IsAtMoved ? LocalInstant.Told(_at, IsLocal, Rules) : _at);

    /// <summary>The decisive rule, or null when no enforced rule matched.</summary>
    public Rule? Rule { get; }

    /// <summary>The key of the decisive rule's bucket; empty when no enforced rule matched.</summary>
    public string Key { get; }

    /// <summary>The decisive rule's limit: the most permits one request can take.</summary>
    public long Limit => _limiter.Limit;

    /// <summary>The permits left in the decisive rule's bucket.</summary>
    public long Remaining => _limiter.Remaining;

    /// <summary>
    /// How long until a retry would succeed if nobody else asked. It is above zero when refused, except when the cost never fits. When the
    /// rule could not be asked it is <see cref="Failure.RetryAfter"/>.
    /// </summary>
    public TimeSpan RetryAfter =>
        Error is null ? Ticks.ToTimeSpan(_limiter.RetryAfterTicks) : IsAllowed ? TimeSpan.Zero : Failure.RetryAfter;

    /// <summary>
    /// The wait to tell a client, as in <c>Retry-After</c>. It equals <see cref="RetryAfter"/>, except that the lack of a place under a
    /// <c>concurrency</c> rule counts as one second at most, because a lease can be returned at any time. A pause and all other rules
    /// count in full.
    /// </summary>
    public TimeSpan RetryHint
    {
        get
        {
            if (Rule?.Limit is not ConcurrencySpec || RetryAfter == TimeSpan.Zero)
            {
                return RetryAfter;
            }

            var enforced = Rules.Where(rule => rule.Rule.Mode == RuleMode.Enforce);
            return _ofId is { RetryHint.Ticks: > 0 } ofId ? ofId.RetryHint : enforced.Append(Single).Max(rule => rule.RetryHint);
        }
    }

    /// <summary>The time for the reset field of a protocol, for which clients wait when nothing remains; null for never.</summary>
    internal TimeSpan? ResetHint
    {
        get
        {
            if (RetryAfter > TimeSpan.Zero)
            {
                return RetryHint;
            }

            return Single.NeverResets ? null : Single.HintOf(ResetAfter);
        }
    }

    /// <summary>How long until the decisive rule's bucket is fresh again, if nobody takes more.</summary>
    public TimeSpan ResetAfter => Ticks.ToTimeSpan(_limiter.ResetAfterTicks);

    /// <summary>
    /// Whether waiting cannot help: the cost is above the limit, permits do not come back by time, or no rule matches and such requests are
    /// refused (<see cref="UnmatchedRequests.Refuse"/>).
    /// </summary>
    public bool NeverFits => _limiter.NeverFits || (!IsAllowed && Rules.Count == 0);

    /// <summary>
    /// The reason that the decisive rule gives for blocking the request; null if it gives none, or if the request was not blocked. See
    /// <see cref="BlockSpec"/>.
    /// </summary>
    public string? Reason => IsAllowed ? null : (Rule?.Limit as BlockSpec)?.Reason;

    /// <summary>Explains why waiting does not help, when it does not.</summary>
    internal string NoWaitHelps => _limiter.NoWaitHelps;

    /// <summary>Whether this is a bucket's refusal that ends by itself.</summary>
    internal bool MayWaitHelp => !IsAllowed && !NeverFits && Error is null;

    /// <summary>Whether the decisive rule is the only one, so that <see cref="Rules"/> need not be made.</summary>
    internal bool IsOfOneEnforcedRule => _all is null && Rule?.Mode == RuleMode.Enforce;

    /// <summary>Whether the decisive rule refuses during a pause of its bucket.</summary>
    internal bool IsPaused => !IsAllowed && _limiter.IsPaused;

    /// <summary>The reason why the decisive rule could not be asked, or null.</summary>
    public Failure? Error { get; }

    /// <summary>Whether an enforced rule has answered by <see cref="OnError.Local"/>, because its bucket could not be asked.</summary>
    public bool IsLocal => _all is null
        ? _limiter.IsLocal
        : Array.Exists(_all, static rule => rule.IsLocal && rule.Rule.Mode == RuleMode.Enforce);

    /// <summary>One entry for each matching rule, shadow rules included, in the order of the rules; empty when none matched.</summary>
    public IReadOnlyList<RuleDecision> Rules => _all ?? (Rule is null ? [] : [Single]);

    /// <summary>Whether <see cref="At"/> is not the exact instant of the grant.</summary>
    private bool IsAtMoved => IsAllowed && MayCountLocally && (IsLocal || InstantMarks.LooksMarked(_at));

    private bool MayCountLocally => _all is null
        ? Rule?.CountsLocally == true
        : Array.Exists(_all, static rule => rule.Rule.CountsLocally);

    /// <summary>
    /// The id of the rule that has paid by <see cref="Rule.Overflow"/>; null if no rule has overflowed. If several have, this is the first
    /// <see cref="RuleDecision.PaidBy"/>.
    /// </summary>
    public string? PaidBy => _all is null ? null : Array.Find(_all, static rule => rule.PaidBy is not null).PaidBy;

    /// <summary>One text for the leases of all rules that granted one; null when none did.</summary>
    public string? Lease => !IsAllowed ? null : _all is not null ? LeaseText.Join(_all, static rule => rule.Lease) : Rule is null ? null : Single.Lease;

    /// <summary>
    /// One text for the permits of all rules, with which the request can be settled; see <see cref="IThrottle.SettleAsync"/>. Null when refused,
    /// and when the request had no id.
    /// </summary>
    public string? Hold => !IsAllowed || _ofId is not { } ofId ? null : ofId.Hold ??= FormatHold(ofId);

    /// <summary>Whether an earlier call with the same id was granted, so that this one was not charged again.</summary>
    public bool IsRepeated => _ofId is { IsRepeated: true };

    /// <summary>
    /// For the answer to a refund: whether its permits came back, now or by the call that it repeats. If the refund concerns balances or
    /// quotas, only they count. It is false if the request cost nothing, or if its window has closed.
    /// </summary>
    public bool IsReturned => _ofId is { IsReturned: true };

    /// <summary>The buckets that have granted the request, if it had an id and this process has asked them.</summary>
    internal GrantedCall? Granted => _ofId?.Granted;

    /// <summary>The request, if it had an id.</summary>
    internal RequestNote? Request => _ofId?.Request;

    /// <summary>For each part of the <see cref="Hold"/>, the number by which its bucket tells this call from others of the id.</summary>
    internal IReadOnlyList<long> Calls => _ofId?.Calls ?? (Granted is { } granted && IsAllowed ? CallsOf(granted) : []);

    /// <summary>Whether the caller never gets or uses this decision. Its return leaves other calls of the id alone.</summary>
    internal bool IsUnseen => _ofId is { IsUnseen: true };

    /// <summary>Whether the caller has missed its instant. A return then leaves out the permits that have refilled since.</summary>
    internal bool IsOverdue => _ofId is { IsOverdue: true };

    /// <summary>The request of a decision with a delay, so that its start can look for a new block; otherwise null.</summary>
    internal ThrottleRequest? Asked => _ofId?.Asked?.Value;

    /// <summary>Returns a decision that <see cref="IsOverdue"/>, and serves only for a return.</summary>
    /// <param name="granted">The answers whose permits go back.</param>
    /// <param name="hold">Their hold, which is then used in their place.</param>
    /// <param name="at">The instant of the permits.</param>
    internal static Decision OfOverdue(IReadOnlyList<RuleDecision> granted, string hold, DateTimeOffset at)
    {
        var decision = Of(default, granted, decisive: -1, isAllowed: true, TimeSpan.Zero, at);
        decision._ofId = new(null, null, false) { Hold = hold, IsOverdue = true };
        return decision;
    }

    /// <summary>Returns a decision that <see cref="IsUnseen"/>, and serves only for a return.</summary>
    internal static Decision OfUnseen(string hold, IReadOnlyList<long> calls)
    {
        var decision = Of(default, [], decisive: -1, isAllowed: true, TimeSpan.Zero, at: default);
        decision._ofId = new(null, null, false) { Hold = hold, Calls = calls, IsUnseen = true };
        return decision;
    }

    /// <summary>Returns a copy that <see cref="IsOverdue"/>. Its return ends only this call of its id, and no repeat.</summary>
    internal Decision AsOverdue()
    {
        var copy = (Decision)MemberwiseClone();
        copy._ofId = (_ofId ?? new(null, null, false)) with { IsOverdue = true };
        return copy;
    }

    /// <summary>Returns a copy that <see cref="IsUnseen"/>.</summary>
    internal Decision AsUnseen()
    {
        var copy = (Decision)MemberwiseClone();
        copy._ofId = (_ofId ?? new(null, null, false)) with { IsUnseen = true };
        return copy;
    }

    /// <summary>Sets <see cref="Asked"/>. Call it last, before anybody else has the decision.</summary>
    internal Decision WithAsked(in ThrottleRequest request)
    {
        _ofId = (_ofId ?? new(null, null, false)) with { Asked = new(request) };
        return this;
    }

    /// <summary>Adds what the buckets said about the request's id. Call it before anybody else has the decision.</summary>
    /// <param name="hold">See <see cref="Hold"/>; null if it follows from the id.</param>
    /// <param name="isRepeated">See <see cref="IsRepeated"/>.</param>
    /// <param name="isReturned">See <see cref="IsReturned"/>.</param>
    /// <param name="calls">See <see cref="Calls"/>; null if they follow from the id.</param>
    internal Decision WithAnswerOfId(string? hold, bool isRepeated, bool isReturned = false, IReadOnlyList<long>? calls = null)
    {
        _ofId = new(Request, Granted, isRepeated) { Hold = hold, IsReturned = isReturned, Calls = calls };
        return this;
    }

    /// <summary>
    /// Sets a hint that the answers of the rules do not imply, as when one of them overflows. Zero changes nothing. Call it last, before
    /// anybody else has the decision.
    /// </summary>
    internal Decision WithRetryHint(TimeSpan hint)
    {
        if (hint > TimeSpan.Zero && hint != RetryHint)
        {
            _ofId = (_ofId ?? new(null, null, false)) with { RetryHint = hint };
        }

        return this;
    }

    /// <summary>Returns this decision if it allows the request.</summary>
    /// <exception cref="ThrottleRefusedException">The request was refused.</exception>
    public Decision ThrowIfRefused() => IsAllowed ? this : throw new ThrottleRefusedException(this);

    /// <summary><c>allowed by 'per-user', 9 of 10 left</c>, <c>refused by 'per-user', retry after 1500ms</c>. Waits are rounded up.</summary>
    public override string ToString() =>
        Rule is null && Rules.Count == 0 ? $"{(IsAllowed ? "allowed" : "refused")}, no rule matches"
        : Rule is null ? IsAllowed ? "allowed, no enforced rule matches" : "refused"
        : Error is { } error ? $"{(IsAllowed ? "allowed" : "refused")} by the on-error of '{Rule.Id}': {error}"
        : Rule.Limit is BlockSpec && !IsAllowed ? $"blocked by '{Rule.Id}'{(Reason is null ? "" : $": {Reason}")}"
        : Rule.Limit is UnlimitedSpec ? $"allowed by '{Rule.Id}', which has no limit"
        : !IsAllowed ? $"refused by '{Rule.Id}', {(NeverFits ? NoWaitHelps : $"retry after {Durations.FormatWait(RetryHint.Ticks)}")}"
        : $"allowed by '{Rule.Id}'{(_delayTicks > 0 ? $" after {Durations.FormatWait(_delayTicks)}" : "")}, {Remaining} of {Limit} left";

    /// <summary>The answer of the only rule, for decisions of one enforced rule.</summary>
    internal RuleDecision Single => Error is null ? new(Rule!, Key, _limiter) : new(Rule!, Key, Error);

    /// <summary>When the first of the grants expires. It is the end of the year 9999 when none does. Shadow rules do not count.</summary>
    public DateTimeOffset ExpiresAt
    {
        get
        {
            // Most decisions have one rule, and need no array for it.
            if (_all is null)
            {
                return Ticks.ToInstant(Rule is null ? Ticks.Never : EndOf(Single));
            }

            var first = Ticks.Never;
            foreach (var rule in _all)
            {
                first = Math.Min(first, EndOf(rule));
            }

            return Ticks.ToInstant(first);
        }
    }

    private static long EndOf(in RuleDecision rule) =>
        rule.Limiter.Grant is { Permits: > 0 } grant && rule.Rule.Mode == RuleMode.Enforce ? grant.ExpiresAt : Ticks.Never;

    /// <summary>Returns the text of the hold, with the number by which each bucket knows it.</summary>
    private string? FormatHold(AnswerOfId ofId)
    {
        return ofId.Request is null ? null
            : LeaseText.Join(Rules, rule => rule.Limiter.IsAllowed ? LeaseText.Format(rule.Rule.BucketsId, rule.Key, NumberOf(rule)) : null);

        Guid NumberOf(in RuleDecision rule) => ofId.Granted is not null && !rule.Rule.Limit.HasBuckets
            ? GrantedCall.NothingHeld
            : ofId.Granted?.Find(rule.Rule.BucketsId, rule.Key)?.Hold ?? ofId.Request.Id;
    }

    private long[] CallsOf(GrantedCall granted)
    {
        var held = Rules.Where(rule => rule.Limiter.IsAllowed);
        return [.. held.Select(rule => granted.Find(rule.Rule.BucketsId, rule.Key)?.Call ?? 0)];
    }

    // One field for all of these, because most requests have no id. The text of the hold is made on first use, because most are never settled.
    private sealed record AnswerOfId(RequestNote? Request, GrantedCall? Granted, bool IsRepeated)
    {
        public string? Hold { get; set; }

        public IReadOnlyList<long>? Calls { get; init; }

        public bool IsReturned { get; init; }

        public bool IsUnseen { get; init; }

        public bool IsOverdue { get; init; }

        public StrongBox<ThrottleRequest>? Asked { get; init; }

        public TimeSpan RetryHint { get; init; }
    }
}
