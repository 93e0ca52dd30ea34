using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Remote.Messages;
using Throttle.Server.Audit;
using Throttle.Server.Http;
using Outcome = Throttle.Remote.Protocol.CreditResponse.Types.Outcome;
using Wire = Throttle.Remote.Protocol;

namespace Throttle.Server.Remote;

/// <content>Shows and changes single buckets.</content>
internal sealed partial class RemoteGrpc
{
    /// <inheritdoc/>
    [ChecksScope]
    [OwnIdempotency]
    public override async Task<Wire.Bucket> GetBucket(Wire.BucketRequest request, ServerCallContext context)
    {
        await AuthorizeAsync(context.GetHttpContext(), TokenPolicies.Read, request.Rule, request.Key).ConfigureAwait(false);
        var peek = request.Peek is { } query ? PeekOf(query) : null;
        if (await throttle.InspectAsync(request.Rule, request.Key, context.CancellationToken).ConfigureAwait(false) is not { } state)
        {
            return new();
        }

        var bucket = new Wire.Bucket { State = RuleMessages.Write(state, withGrant: true), Factor = state.Factor?.ToString() ?? "" };
        if (peek is not null)
        {
            bucket.Peek = RuleMessages.Write(new(state.Rule, state.Key, await QueryAsync(state, peek, context).ConfigureAwait(false)), withGrant: true);
        }
        else if (request.Holders)
        {
            var holders = await QueryAsync(state, new HoldersOp(), context).ConfigureAwait(false);
            bucket.Holders = new() { Waiting = holders.Waiting };
            bucket.Holders.Leases.Add(
                holders.Leases.Select(lease => new Wire.Holders.Types.Lease { Permits = lease.Permits, EndsAt = MessageTime.Write(Ticks.ToInstant(lease.EndsAt)) }));
        }

        return bucket;
    }

    /// <inheritdoc/>
    [ChecksScope]
    [OwnIdempotency]
    public override async Task<Wire.ResetBucketResponse> ResetBucket(Wire.BucketRequest request, ServerCallContext context)
    {
        var http = context.GetHttpContext();
        var note = await AuthorizeAsync(http, TokenPolicies.Edit, request.Rule, request.Key).ConfigureAwait(false);
        var id = http.ReadId(request.HasId ? CheckId(request.Id) : null);
        http.NoteId(id);
        if (await admin.ResetAsync(note, request.Rule, request.Key, id).ConfigureAwait(false) is not var (wasUsed, isRepeated))
        {
            return new();
        }

        http.MarkRepeated(isRepeated);
        return new() { Reset = wasUsed, Repeated = isRepeated };
    }

    /// <inheritdoc/>
    [ChecksScope]
    [OwnIdempotency]
    public override async Task<Wire.SetFactorResponse> SetFactor(Wire.SetFactorRequest request, ServerCallContext context)
    {
        var note = await AuthorizeAsync(context.GetHttpContext(), TokenPolicies.Edit, request.Rule, request.Key).ConfigureAwait(false);
        if (!Factor.TryParse(request.Factor, out var factor, out var fault))
        {
            throw new ApiProblemException(new ApiProblem(400, "invalid-field", fault) { Field = "factor" });
        }

        try
        {
            return await replay.RunAsync<Wire.SetFactorResponse>(
                context.GetHttpContext(),
                request,
                isEdit: true,
                async () => await admin.SetFactorAsync(note, request.Rule, request.Key, factor).ConfigureAwait(false) is { } set ? new() { Factor = $"{set}" } : new(),
                response => response.HasFactor).ConfigureAwait(false);
        }
        catch (FactorNotSettableException)
        {
            return new() { NotSettable = true };
        }
    }

    /// <inheritdoc/>
    [ChecksScope]
    [OwnIdempotency]
    public override Task<Wire.CreditResponse> Credit(Wire.CreditRequest request, ServerCallContext context) => TransferAsync(context.GetHttpContext(), request, isDebit: false);

    /// <inheritdoc/>
    [ChecksScope]
    [OwnIdempotency]
    public override Task<Wire.CreditResponse> Debit(Wire.CreditRequest request, ServerCallContext context) => TransferAsync(context.GetHttpContext(), request, isDebit: true);

    private static PeekOp PeekOf(Wire.PeekQuery query) =>
        query.Permits is < 0 or > Limits.MaxPermits ? throw Invalid("peek.permits", $"{query.Permits}", $"0 to {Limits.MaxPermits}")
        : MessageTime.Read(query.Wait) is var wait && wait < TimeSpan.Zero ? throw Invalid("peek.wait", $"{wait}", "zero or more")
        : new(query.Permits, wait.Ticks);

    private async Task<TResult> QueryAsync<TResult>(RuleDecision bucket, IBucketOp<TResult> op, ServerCallContext context)
    {
        var answer = bucket.Error is null ? await throttle.RunAsync(bucket.Rule.Id, bucket.Key, op, context.CancellationToken).ConfigureAwait(false) : null;
        return answer is { IsAnswered: true, Value: { } result } ? result
            : throw new FailureException(bucket.Error ?? answer?.Error ?? Failure.Of(FailureReason.RulesDiffer));
    }

    private static string CheckId(string id) =>
        id.Length is 0 or > Limits.MaxCreditIdLength ? throw Invalid("id", $"{id.Length} characters long", $"1 to {Limits.MaxCreditIdLength}") : id;

    private async Task<Wire.CreditResponse> TransferAsync(HttpContext http, Wire.CreditRequest request, bool isDebit)
    {
        await AuthorizeAsync(http, TokenPolicies.Refund, request.Rule, request.Key).ConfigureAwait(false);
        if (request.Permits is < 1 or > Limits.MaxPermits)
        {
            throw new ApiProblemException(ApiProblem.InvalidField("permits", $"{request.Permits}", $"1 to {Limits.MaxPermits}"));
        }

        var transfer = new Transfer(isDebit, request.Permits, CheckId(http.ReadId(request.Id.Length > 0 ? request.Id : null) ?? ""), request.HasPlan ? request.Plan : null);
        http.NoteId(transfer.Id);
        if (await Misuse.CatchAsync(admin.TransferAsync(http.NoteOf(request.Reason, "reason"), request.Rule, request.Key, transfer), "plan").ConfigureAwait(false) is not { } result)
        {
            return new();
        }

        var (outcome, present) = result;
        http.MarkRepeated(outcome == CreditOutcome.Repeated);
        return new()
        {
            Outcome = outcome switch
            {
                CreditOutcome.Added => Outcome.Added,
                CreditOutcome.Repeated => Outcome.Repeated,
                CreditOutcome.TooMuch => Outcome.TooMuch,
                CreditOutcome.OtherAmount => Outcome.OtherAmount,
                _ => Outcome.NotCredits,
            },
            Limit = present.Limit,
            Remaining = present.Remaining,
            Balance = result.Balance,
            TooManyIds = result.HasTooManyIds,
        };
    }
}
