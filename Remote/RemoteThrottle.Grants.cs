using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Time;
using Throttle.Remote.Messages;
using Outcome = Throttle.Remote.Protocol.StartResponse.Types.Outcome;
using Wire = Throttle.Remote.Protocol;

namespace Throttle.Remote;

/// <content>
/// Runs operations on grants through the methods that decisions use, so that the server checks and audits them alike. Those need the terms of the rule,
/// which come with the bucket's state.
/// </content>
public sealed partial class RemoteThrottle
{
    private static Wire.Granted GrantedOf(in RuleDecision state, in Grant grant, long lagTicks = 0) => new()
    {
        Rules = { RuleMessages.Write(new(state.Rule, state.Key, LimiterDecision.Allowed(0, 0, 0, 0, grant)), withGrant: true) },
        At = MessageTime.Write(Ticks.ToInstant(Ticks.Add(grant.ValidAt, lagTicks))),
    };

    private async ValueTask<(bool HasRule, object? Result)> WithStateAsync<TResult>(
        Wire.BucketRequest bucket, Func<RuleDecision, Task<TResult>> run, CancellationToken cancellationToken) =>
        await StateOfAsync(bucket.Rule, bucket.Key, cancellationToken).ConfigureAwait(false) is { } state ? (true, await run(state).ConfigureAwait(false)) : default;

    private async ValueTask<RuleDecision?> StateOfAsync(string ruleId, string key, CancellationToken cancellationToken)
    {
        var state = await InspectAsync(ruleId, key, cancellationToken).ConfigureAwait(false);
        return state?.Error is { } error ? throw new FailureException(error) : state;
    }

    private async Task<long?> RenewAsync(RuleDecision state, RenewOp op, CancellationToken cancellationToken)
    {
        if (op.LeaseId == Guid.Empty)
        {
            return null;
        }

        var message = new Wire.RenewRequest { Lease = LeaseText.Format(state.Rule.BucketsId, state.Key, op.LeaseId) };
        var answer = await CallAsync((server, call) => server.RenewAsync(message, call), op.IsRepeatable, cancellationToken).ConfigureAwait(false);
        return answer.ExpiresAt is { } expiresAt ? MessageTime.Read(expiresAt).UtcTicks : null;
    }

    private async Task<ReturnResult> GiveBackAsync(RuleDecision state, ReturnOp op, CancellationToken cancellationToken)
    {
        var message = new Wire.ReturnRequest { Granted = GrantedOf(state, op.Grant) };
        var answer = await CallAsync((server, call) => server.ReturnAsync(message, call), op.IsRepeatable, cancellationToken).ConfigureAwait(false);
        return new(answer.Returned, (await StateOfAsync(state.Rule.Id, state.Key, cancellationToken).ConfigureAwait(false) ?? state).Limiter);
    }

    private async Task<StartAnswer> StartAsync(RuleDecision state, StartOp op, CancellationToken cancellationToken)
    {
        var message = new Wire.StartRequest { Granted = GrantedOf(state, op.Grant, op.LagTicks) };
        var answer = await CallAsync((server, call) => server.StartAsync(message, call), op.IsRepeatable, cancellationToken).ConfigureAwait(false);
        return Failure.TryParse(answer.Error) is { } error ? throw new FailureException(error) : answer.Outcome switch
        {
            Outcome.Started => StartAnswer.Started(MessageTime.ReadEnd(answer.Within)),
            Outcome.Wait => StartAnswer.Wait(MessageTime.Read(answer.Wait).Ticks),
            _ => StartAnswer.Expired,
        };
    }

    private async Task<bool> ReportStartedAsync(RuleDecision state, ReportStartedOp op, CancellationToken cancellationToken)
    {
        var message = new Wire.ReportStartedRequest { Call = new() { Granted = GrantedOf(state, op.Grant) }, Ago = MessageTime.Write(new TimeSpan(op.AgoTicks)) };
        return (await CallAsync((server, call) => server.ReportStartedAsync(message, call), op.IsRepeatable, cancellationToken).ConfigureAwait(false)).Useful;
    }
}
