using System.Globalization;
using Throttle.Core;
using Throttle.Core.Audit;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Rules;

namespace Throttle.Server.Audit;

/// <content>Gives back permits without a proof that the caller had taken them.</content>
internal sealed partial class AdminBuckets
{
    private const string Returns = "returns";

    /// <summary>
    /// Programs may give back permits thousands of times a second. This limits how many of these calls are recorded, so that they do not
    /// displace everything else. It does not apply to balances, or to calls with a comment.
    /// </summary>
    private readonly LocalThrottle _recorded = new([LimitBy.TokenBucket(Returns, 20, "6/h")], new LocalThrottleOptions { TimeProvider = clock });
    private long _unrecorded;

    /// <summary>Gives back the permits of a request.</summary>
    /// <param name="note">The caller.</param>
    /// <param name="request">The request that took the permits. If it has an id, that id makes the refund count once.</param>
    /// <param name="at">The instant of the grant; null for now.</param>
    /// <param name="id">The id of the refund, or null. A refund to a balance always gets one, so that it can be repeated after a failure.</param>
    /// <param name="paidBy">See <see cref="RequestId.PaidBy"/>. A refund that names its payer always gets an id, too.</param>
    /// <returns>The state of each bucket or its error, and the id with which to repeat the call.</returns>
    public async ValueTask<(Decision State, string? Id)> ReturnAsync(
        EditNote note, ThrottleRequest request, DateTimeOffset? at, string? id, string? paidBy = null)
    {
        var isToBalance = MayReachBalance(request);
        var isSampled = note.Comment is null && !isToBalance;
        var isRecorded = !isSampled || _recorded.For(Returns).Acquire("").IsAllowed;
        var before = isRecorded ? await throttle.PeekAsync(request with { Cost = 0, Id = null }).ConfigureAwait(false) : null;
        var refundId = request.Id ?? (id is null ? null : new RequestId(id) { IsOfRefund = true });
        if (isToBalance || paidBy is not null)
        {
            refundId ??= new($"{Guid.NewGuid()}") { IsOfRefund = true, IsGenerated = true };
            refundId = refundId with { PaidBy = paidBy };
        }

        var refund = request with { Id = refundId };
        var after = await throttle.ReturnAsync(refund, at).ConfigureAwait(false);
        if (before is null)
        {
            Interlocked.Add(ref _unrecorded, !after.IsRepeated && after.Rules.Any(bucket => bucket.Error is null) ? 1 : 0);
        }
        else if (!(isSampled && after.IsRepeated))
        {
            await RecordRefundAsync(note, isSampled, refund.Id, before, after).ConfigureAwait(false);
        }

        return (after, refund.Id?.Text);
    }

    /// <summary>Gives back the grants of a decision, and records those that may go to a balance.</summary>
    /// <returns>Whether all of them came back.</returns>
    public async ValueTask<bool> ReturnAsync(EditNote note, Decision granted)
    {
        var isReturned = true;
        foreach (var one in granted.Rules.Reverse())
        {
            var rule = rules.Current.RuleIdOf(one.Rule.BucketsId);
            var isRecorded = one.Limiter.Grant is { Permits: > 0 } grant && grant.LeaseId == Guid.Empty && (HasBalances(one.Rule) || HasBalances(RuleOf(rule)));
            var before = isRecorded ? await LevelAsync(rule, one.Key).ConfigureAwait(false) : null;
            if (!await throttle.ReturnAsync(Decision.Of(default, [one], -1, isAllowed: true, TimeSpan.Zero, granted.At)).ConfigureAwait(false))
            {
                isReturned = false;
            }
            else if (isRecorded)
            {
                var after = await LevelAsync(rule, one.Key).ConfigureAwait(false);
                await trail.RecordAsync(note, AuditActions.Return, rule, one.Key, before, after).ConfigureAwait(false);
            }
        }

        return isReturned;
    }

    private static bool HasBalances(Rule? rule) => rule?.AllLimits.Any(limit => limit is CreditsSpec) == true;

    private async Task RecordRefundAsync(EditNote note, bool isSampled, RequestId? id, Decision before, Decision after)
    {
        var left = isSampled && after.Rules.Any(bucket => bucket.Error is null) ? Interlocked.Exchange(ref _unrecorded, 0) : 0;
        note = left == 0 ? note : note with { Comment = string.Create(CultureInfo.InvariantCulture, $"{left} earlier calls are not listed") };
        foreach (var bucket in after.Rules)
        {
            var (rule, key) = (bucket.Rule.Id, bucket.Key);
            var entry = EntryOf(note, AuditActions.Return, rule, key, id?.Text);
            var find = id is { IsOfRefund: true } && !isSampled ? new FindReceiptOp(id.Text, IsOfRefund: true) : null;
            if (bucket.Error is null)
            {
                // Without a receipt, a repeat does not see the values of the first call.
                var old = before.Rules.Where(other => other.Rule.Id == rule && other.Key == key).Select(LevelOf).FirstOrDefault();
                var valued = find is not null && (await throttle.RunAsync(rule, key, find).ConfigureAwait(false))?.Value is { } receipt ? With(entry, receipt)
                    : after.IsRepeated || bucket.IsLocal ? entry
                    : entry with { Before = old, After = LevelOf(bucket) };
                await trail.RecordAsync(valued, after.IsRepeated).ConfigureAwait(false);
            }
            else if (bucket.Error.IsOutcomeUnknown && find is not null)
            {
                ResolveLater(entry.Action, rule, key, find, found => trail.RecordAsync(With(entry, found), isRepeat: true));
            }
        }
    }

    private bool MayReachBalance(in ThrottleRequest request)
    {
        var set = rules.Current;
        bool MayReach(int index) => index >= 0 && (HasBalances(set.Rules[index]) || MayOverflowToBalance(set.Rules[index]));
        bool MayOverflowToBalance(Rule rule) =>
            set.HasEverOverflowed(rule) && set.TargetsSince(rule, 0).Exists(id => HasBalances(RuleOf(set.RuleIdOf(id))));
        if (request.Rule is { } named)
        {
            return MayReach(set.IndexOf(named));
        }

        var matches = new MatchBuffer(stackalloc int[16]);
        set.Match(request.Attributes, ref matches);
        var indexes = matches.Items.ToArray();
        matches.Dispose();
        return Array.Exists(indexes, MayReach);
    }
}
