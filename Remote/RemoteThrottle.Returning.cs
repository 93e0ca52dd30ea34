using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Remote.Messages;
using Wire = Throttle.Remote.Protocol;

namespace Throttle.Remote;

/// <content>Gives permits back, settles holds, and ends and renews leases. The caller's work is done by then, so an outage causes no exception.</content>
public sealed partial class RemoteThrottle
{
    private static readonly TimeSpan LeasePause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongestLeaseOutage = TimeSpan.FromHours(1);

    /// <inheritdoc/>
    /// <remarks>If the request had neither an id nor a lease, this needs a token with the scope <c>refund</c>.</remarks>
    public async ValueTask<bool> ReturnAsync(Decision decision, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(decision);
        if (!decision.IsAllowed)
        {
            return true;
        }

        if (_rules.Limits is { } limits && limits.HasMade(decision))
        {
            return await limits.Throttle.ReturnAsync(decision, cancellationToken).ConfigureAwait(false);
        }

        if (decision.IsOverdue)
        {
            return await ReturnOverdueAsync(decision, cancellationToken).ConfigureAwait(false);
        }

        if (decision is { IsUnseen: true, Calls.Count: > 0 })
        {
            return await ReturnUnusedAsync(decision, cancellationToken).ConfigureAwait(false);
        }

        // A hold proves that the caller took the permits.
        var returning = decision.Hold is { } hold ? CancelAsync(hold, cancellationToken) : ReturnGrantsAsync(decision, cancellationToken);
        return await returning.ConfigureAwait(false);
    }

    /// <inheritdoc/>
    /// <remarks>This needs a token with the scope <c>refund</c>.</remarks>
    public async ValueTask<Decision> ReturnAsync(ThrottleRequest request, DateTimeOffset? at = null, CancellationToken cancellationToken = default)
    {
        // Any other refund may be for an answer of the server, whose further rules this process does not know.
        var mayBeOwn = at is not null || request.Id is not null || request is { Rule: not null, Others: [] };
        if (mayBeOwn && await _rules.TryRefundAsync(request, at, cancellationToken).ConfigureAwait(false) is { } own)
        {
            return own;
        }

        var message = new Wire.ReturnRequest { Request = RequestMessages.Write(request), At = at is { } instant ? MessageTime.Write(instant) : null };
        if (request.Id is { IsOfRefund: true } id)
        {
            message.Id = id.Text;
            message.Request.ClearId();
        }

        if (request.Id?.PaidBy is { } payer)
        {
            message.PaidBy = payer;
        }

        var (answer, failure) = await TryCallAsync((server, call) => server.ReturnAsync(message, call), isRepeatable: false, cancellationToken).ConfigureAwait(false);
        if (answer is null)
        {
            var refunded = mayBeOwn ? null : await _rules.TryRefundAsync(request, at, cancellationToken).ConfigureAwait(false);
            return refunded ?? _rules.Decide(request, failure!);
        }

        ForgetRefusals(answer.State.Rules.Append(answer.State.Rule).Where(rule => rule is not null).Select(rule => (rule.Rule, rule.Key)));
        return AnswerMessages.Read(request with { Id = null }, answer.State).WithAnswerOfId(null, answer.State.Repeated, answer.Returned);
    }

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<SettledRule>> SettleAsync(
        string hold, long? cost = null, Attributes attributes = default, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(hold);
        if (cost is < 0 or > Limits.MaxPermits)
        {
            throw new ArgumentOutOfRangeException(nameof(cost), cost, $"cost is {cost}; use 0 to {Limits.MaxPermits}.");
        }

        var parts = LeaseText.Parse(hold);
        if (_rules.Limits is { } limits)
        {
            var own = await limits.Throttle.SettleAsync(hold, cost, attributes, cancellationToken).ConfigureAwait(false);
            if (own.Any(rule => rule.Settlement is not null))
            {
                return own;
            }
        }

        var message = new Wire.SettleRequest { Hold = hold, WithGrants = true };
        RequestMessages.AddTo(message.Attributes, attributes);
        if (cost is { } units)
        {
            message.Cost = units;
        }

        var (answer, failure) = await TryCallAsync((server, call) => server.SettleAsync(message, call), isRepeatable: true, cancellationToken).ConfigureAwait(false);
        if (answer is null)
        {
            return [.. parts.Select(part => new SettledRule(_rules.Named(part.RuleId), part.Key, null, 0, failure))];
        }

        ForgetRefusals(answer.Rules.Select(settled => (settled.Rule.Rule, settled.Rule.Key)));
        return
        [
            .. from settled in answer.Rules
            let rule = RuleMessages.Read(settled.Rule)
            let settlement = settled.Known ? new Settlement(settled.Charged, settled.Uncharged, settled.Late) : (Settlement?)null
            select new SettledRule(rule.Rule, rule.Key, settlement, rule.Limiter.Remaining, rule.Error) { IsRepeated = settled.Repeated },
        ];
    }

    /// <inheritdoc/>
    public async ValueTask<bool> EndLeaseAsync(string lease, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(lease);
        LeaseText.Parse(lease);
        if (_rules.Limits is { } limits && await limits.Throttle.EndLeaseAsync(lease, cancellationToken).ConfigureAwait(false))
        {
            return true;
        }

        var answer = await TryEndLeaseAsync(lease, cancellationToken).ConfigureAwait(false);
        if (answer is null)
        {
            _ = EndLeaseLaterAsync(lease);
        }

        return answer is { Returned: true };
    }

    /// <inheritdoc/>
    public async ValueTask<DateTimeOffset?> RenewLeaseAsync(string lease, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(lease);
        LeaseText.Parse(lease);
        if (_rules.Limits is { } limits && await limits.Throttle.RenewLeaseAsync(lease, cancellationToken).ConfigureAwait(false) is { } end)
        {
            return end;
        }

        var (answer, _) = await TryCallAsync((server, call) => server.RenewAsync(new() { Lease = lease }, call), isRepeatable: true, cancellationToken).ConfigureAwait(false);
        return answer?.ExpiresAt is { } expiresAt ? MessageTime.Read(expiresAt) : null;
    }

    private async ValueTask<bool> ReturnGrantsAsync(Decision decision, CancellationToken cancellationToken)
    {
        var granted = RequestMessages.Write(decision);
        if (granted.Rules.Count == 0)
        {
            return true;
        }

        // Ending a lease twice does no harm. Other permits could be returned twice.
        var isRepeatable = granted.Rules.All(rule => !rule.Grant.Lease.IsEmpty);
        var message = new Wire.ReturnRequest { Granted = granted };
        var returning = TryCallAsync((server, call) => server.ReturnAsync(message, call), isRepeatable, cancellationToken);
        var (answer, _) = await returning.ConfigureAwait(false);
        if (answer is null && decision.Lease is { } lease)
        {
            _ = EndLeaseLaterAsync(lease);
        }

        ForgetRefusals(granted.Rules.Select(rule => (rule.Rule, rule.Key)));
        return answer is { Returned: true };
    }

    private async ValueTask<bool> ReturnOverdueAsync(Decision decision, CancellationToken cancellationToken)
    {
        var message = new Wire.ReturnRequest { OverdueHold = decision.Hold };
        var returning = CallAsync((server, call) => server.ReturnAsync(message, call), isRepeatable: true, cancellationToken);
        var answer = await returning.ConfigureAwait(false);
        ForgetRefusals(decision.Rules.Select(rule => (rule.Rule.Id, rule.Key)));
        return answer.Returned;
    }

    private async ValueTask<bool> CancelAsync(string hold, CancellationToken cancellationToken)
    {
        var rules = await SettleAsync(hold, 0, default, cancellationToken).ConfigureAwait(false);
        return rules.All(settled => settled.Settlement is { IsReturned: true } || settled is { Error: null, Rule.Limit.HasBuckets: false });
    }

    private async ValueTask<bool> ReturnUnusedAsync(Decision decision, CancellationToken cancellationToken)
    {
        var message = new Wire.ReturnRequest { Unused = new() { Hold = decision.Hold, Calls = { decision.Calls } } };
        try
        {
            var returning = TryCallAsync((server, call) => server.ReturnAsync(message, call), isRepeatable: true, cancellationToken);
            var (answer, _) = await returning.ConfigureAwait(false);
            ForgetRefusals(decision.Rules.Select(rule => (rule.Rule.Id, rule.Key)));
            return answer is { Returned: true };
        }
        catch (ArgumentException)
        {
            // A server of 0.4.0 can only cancel all calls of the id.
            return await CancelAsync(decision.Hold!, cancellationToken).ConfigureAwait(false);
        }
    }

    private async ValueTask<Wire.ReturnResponse?> TryEndLeaseAsync(string lease, CancellationToken cancellationToken)
    {
        var message = new Wire.ReturnRequest { Lease = lease };
        var ending = TryCallAsync((server, call) => server.ReturnAsync(message, call), isRepeatable: true, cancellationToken);
        var (answer, _) = await ending.ConfigureAwait(false);
        return answer;
    }

    /// <summary>Tries again to end a lease, which would keep its place otherwise. In an outage, an attempt sends nothing.</summary>
    private async Task EndLeaseLaterAsync(string lease)
    {
        var time = _options.RealTime;
        var startedAt = time.GetTimestamp();
        try
        {
            while (time.GetElapsedTime(startedAt) < LongestLeaseOutage)
            {
                await Task.Delay(LeasePause, time, _asking.Closing).ConfigureAwait(false);
                if (await TryEndLeaseAsync(lease, _asking.Closing).ConfigureAwait(false) is not null)
                {
                    return;
                }
            }
        }
        catch (Exception e)
            when (e is OperationCanceledException or ObjectDisposedException or UnauthorizedAccessException or ArgumentException)
        {
            // This throttle is disposed, or the server will never take the call.
        }
    }
}
