using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Time;
using Throttle.Remote.Messages;
using Outcome = Throttle.Remote.Protocol.CreditResponse.Types.Outcome;
using Wire = Throttle.Remote.Protocol;

namespace Throttle.Remote;

/// <content>Shows and changes single buckets.</content>
public sealed partial class RemoteThrottle
{
    /// <inheritdoc/>
    /// <remarks>This needs a token with the scope <c>read</c>.</remarks>
    public async ValueTask<RuleDecision?> InspectAsync(string ruleId, string key, CancellationToken cancellationToken = default)
    {
        var bucket = await GetBucketAsync(new() { Rule = ruleId, Key = key }, cancellationToken).ConfigureAwait(false);
        return bucket.State is { } state ? RuleMessages.Read(state) with { Factor = FactorOf(bucket) } : null;
    }

    /// <inheritdoc/>
    /// <remarks>A token with the scope <c>ask</c> is enough. A server older than version 0.3.0 cannot pause, and the answer then has an error.</remarks>
    public async ValueTask<Decision> PauseAsync(ThrottleRequest request, TimeSpan duration, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(duration, TimeSpan.Zero);
        request = request with { Id = null };
        var length = MessageTime.Write(new TimeSpan(Math.Min(duration.Ticks, Pause.LongestTicks))) ?? new();
        var message = new Wire.PauseRequest { Request = RequestMessages.Write(request), Duration = length };
        var (answer, failure) = await TryCallAsync((server, call) => server.PauseAsync(message, call), isRepeatable: true, cancellationToken)
            .ConfigureAwait(false);
        return answer is null ? _rules.Decide(request, failure!) : AnswerMessages.Read(request, answer);
    }

    /// <inheritdoc/>
    /// <remarks>
    /// The token needs the scope <c>edit</c> to reset a bucket or set its factor, <c>refund</c> for credits and debits, and otherwise <c>read</c>. An
    /// operation on a grant also needs the scope of the method with its name, such as <see cref="RenewLeaseAsync"/>.
    /// </remarks>
    /// <exception cref="NotSupportedException">The operation is your own, or a step of the engine that would bypass the server's checks.</exception>
    public async ValueTask<Answer<TResult>?> RunAsync<TResult>(
        string ruleId, string key, IBucketOp<TResult> op, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(op);
        try
        {
            var (hasRule, result) = await DispatchAsync(new() { Rule = ruleId, Key = key }, op, cancellationToken).ConfigureAwait(false);
            ForgetRefusals([(ruleId, key)]);
            return hasRule ? new Answer<TResult>((TResult)result!) : null;
        }
        catch (FailureException e)
        {
            return Answer<TResult>.Failed(e.Failure);
        }
    }

    private ValueTask<(bool HasRule, object? Result)> DispatchAsync(Wire.BucketRequest bucket, object op, CancellationToken cancellationToken) => op switch
    {
        ResetOp => ResetAsync(bucket, cancellationToken),
        ResetOnceOp reset => ResetAsync(new(bucket) { Id = reset.Id }, cancellationToken),
        FactorOp { Set: { } factor } => SetFactorAsync(new() { Rule = bucket.Rule, Key = bucket.Key, Factor = $"{factor}" }, cancellationToken),
        FactorOp => QueryAsync(bucket, shown => FactorOf(shown), cancellationToken),
        PeekOp peek => QueryAsync(
            new(bucket) { Peek = new() { Permits = peek.Permits, Wait = MessageTime.Write(new TimeSpan(peek.MaxWaitTicks)) } },
            shown => RuleMessages.Read(shown.Peek ?? throw OldServer(op)).Limiter,
            cancellationToken),
        HoldersOp => QueryAsync(new(bucket) { Holders = true }, shown => HoldersOf(shown.Holders ?? throw OldServer(op)), cancellationToken),
        CreditOp credit => TransferAsync((server, call) => server.CreditAsync(MessageOf(bucket, credit.Permits, credit.Id, credit.Plan), call), cancellationToken),
        DebitOp debit => TransferAsync((server, call) => server.DebitAsync(MessageOf(bucket, debit.Permits, debit.Id, debit.Plan), call), cancellationToken),
        RenewOp renew => WithStateAsync(bucket, state => RenewAsync(state, renew, cancellationToken), cancellationToken),
        ReturnOp back => WithStateAsync(bucket, state => GiveBackAsync(state, back, cancellationToken), cancellationToken),
        StartOp start => WithStateAsync(bucket, state => StartAsync(state, start, cancellationToken), cancellationToken),
        ReportStartedOp report => WithStateAsync(bucket, state => ReportStartedAsync(state, report, cancellationToken), cancellationToken),
        _ => throw new NotSupportedException(
            $"A server does not run {op.GetType().Name} for its clients; use {nameof(AcquireAsync)}, {nameof(SettleAsync)}, {nameof(InspectAsync)} or {nameof(DebitOp)}."),
    };

    private static NotSupportedException OldServer(object op) => new($"The server cannot run {op.GetType().Name}; upgrade it to version 0.2.0 or later.");

    private static Factor? FactorOf(Wire.Bucket bucket) => bucket.Factor.Length == 0 ? null : Factor.Parse(bucket.Factor);

    private static Holders HoldersOf(Wire.Holders holders) =>
        new(holders.Waiting, [.. holders.Leases.Select(lease => new HeldLease(lease.Permits, MessageTime.Read(lease.EndsAt).UtcTicks))]);

    private ValueTask<Wire.Bucket> GetBucketAsync(Wire.BucketRequest bucket, CancellationToken cancellationToken) =>
        CallAsync((server, call) => server.GetBucketAsync(bucket, call), isRepeatable: true, cancellationToken);

    private async ValueTask<(bool HasRule, object? Result)> QueryAsync(Wire.BucketRequest bucket, Func<Wire.Bucket, object?> read, CancellationToken cancellationToken)
    {
        var shown = await GetBucketAsync(bucket, cancellationToken).ConfigureAwait(false);
        return shown.State is null ? default : Failure.TryParse(shown.State.Error) is { } error ? throw new FailureException(error) : (true, read(shown));
    }

    private async ValueTask<(bool HasRule, object? Result)> ResetAsync(Wire.BucketRequest bucket, CancellationToken cancellationToken)
    {
        var answer = await CallAsync((server, call) => server.ResetBucketAsync(bucket, call), isRepeatable: false, cancellationToken).ConfigureAwait(false);
        return (answer.HasReset, bucket.HasId ? (answer.Reset, answer.Repeated) : (object)answer.Reset);
    }

    private async ValueTask<(bool HasRule, object? Result)> SetFactorAsync(Wire.SetFactorRequest message, CancellationToken cancellationToken)
    {
        var answer = await CallAsync((server, call) => server.SetFactorAsync(message, call), isRepeatable: true, cancellationToken).ConfigureAwait(false);
        return (answer.HasFactor || answer.NotSettable, answer.HasFactor ? Factor.Parse(answer.Factor) : null);
    }

    private static Wire.CreditRequest MessageOf(Wire.BucketRequest bucket, long permits, string id, string? plan)
    {
        var message = new Wire.CreditRequest { Rule = bucket.Rule, Key = bucket.Key, Permits = permits, Id = id };
        if (plan is not null)
        {
            message.Plan = plan;
        }

        return message;
    }

    private async ValueTask<(bool HasRule, object? Result)> TransferAsync(Call<Wire.CreditResponse> call, CancellationToken cancellationToken)
    {
        var answer = await CallAsync(call, isRepeatable: true, cancellationToken).ConfigureAwait(false);
        var outcome = answer.Outcome switch
        {
            Outcome.Added => CreditOutcome.Added,
            Outcome.Repeated => CreditOutcome.Repeated,
            Outcome.TooMuch => CreditOutcome.TooMuch,
            Outcome.OtherAmount => CreditOutcome.OtherAmount,
            _ => CreditOutcome.NotCredits,
        };
        var present = LimiterDecision.Allowed(answer.Limit, answer.Remaining, 0, Ticks.Never, default);
        var balance = answer.HasBalance ? answer.Balance : answer.Remaining;
        return (answer.Outcome != Outcome.NoRule, new CreditResult(outcome, present) { Balance = balance, HasTooManyIds = answer.TooManyIds });
    }
}
