using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Throttle.Core;
using Throttle.Remote.Messages;
using Throttle.Server.Audit;
using Throttle.Server.Http;
using Permits = Throttle.Remote.Protocol.ReturnRequest.PermitsOneofCase;
using Wire = Throttle.Remote.Protocol;

namespace Throttle.Server.Remote;

/// <content>Gives permits back: by their lease, by the answer that granted them, or by their request.</content>
internal sealed partial class RemoteGrpc
{
    /// <inheritdoc/>
    [ChecksScope]
    [OwnIdempotency]
    public override Task<Wire.ReturnResponse> Return(Wire.ReturnRequest request, ServerCallContext context) => request.PermitsCase switch
    {
        Permits.None => throw RemoteRequests.Missing("permits"),
        Permits.Request => RefundAsync(context.GetHttpContext(), request),
        _ when request.HasId => throw Invalid("id", $"'{request.Id}'", "it only with a request, or use the metadata idempotency-key"),
        _ when request.HasPaidBy => throw Invalid("paid_by", $"'{ApiProblem.Shorten(request.PaidBy)}'", "it only with a request"),
        Permits.Lease => ReturnByProofAsync(throttle.EndLeaseOrThrowAsync, request.Lease, request, context),
        Permits.OverdueHold => ReturnByProofAsync(ReturnOverdueAsync, request.OverdueHold, request, context),
        Permits.Unused => ReturnUnusedAsync(request, context),
        _ => ReturnGrantsAsync(context.GetHttpContext(), request),
    };

    private ValueTask<bool> ReturnOverdueAsync(string hold, CancellationToken cancellationToken) =>
        throttle.ReturnAsync(Decision.OfOverdue([], hold, at: default), cancellationToken);

    private Task<Wire.ReturnResponse> ReturnUnusedAsync(Wire.ReturnRequest request, ServerCallContext context)
    {
        var calls = request.Unused.Calls;
        if (calls.Count != LeaseText.Split(request.Unused.Hold).Length)
        {
            throw Invalid("unused.calls", $"a list of {calls.Count}", "the field calls of the answer that has the hold");
        }

        return ReturnByProofAsync(GiveBackAsync, request.Unused.Hold, request, context);

        ValueTask<bool> GiveBackAsync(string hold, CancellationToken cancellationToken) =>
            throttle.ReturnAsync(Decision.OfUnseen(hold, calls), cancellationToken);
    }

    private Task<Wire.ReturnResponse> ReturnByProofAsync(
        Func<string, CancellationToken, ValueTask<bool>> giveBack, string proof, Wire.ReturnRequest request, ServerCallContext context)
    {
        context.GetHttpContext().RequireAsk();
        return replay.RunAsync<Wire.ReturnResponse>(
            context.GetHttpContext(),
            request,
            isEdit: false,
            async () => new() { Returned = await UseAsync(giveBack, proof, context).ConfigureAwait(false) },
            response => response.Returned);
    }

    private async Task<Wire.ReturnResponse> ReturnGrantsAsync(HttpContext http, Wire.ReturnRequest request)
    {
        // Leases are proofs. Nobody can guess them. Bytes that are read as no lease prove nothing.
        if (request.Granted.Rules.Any(rule => rule.Grant is null || RuleMessages.Read(rule.Grant).LeaseId == Guid.Empty))
        {
            await http.RequireAsync(TokenPolicies.Refund).ConfigureAwait(false);
        }
        else
        {
            http.RequireAsk();
        }

        var granted = requests.Read(http, request.Granted);
        return await replay.RunAsync<Wire.ReturnResponse>(
            http, request, isEdit: false, async () => new() { Returned = await admin.ReturnAsync(http.NoteOf(), granted).ConfigureAwait(false) }).ConfigureAwait(false);
    }

    private async Task<Wire.ReturnResponse> RefundAsync(HttpContext http, Wire.ReturnRequest request)
    {
        var note = await AuthorizeAsync(http, TokenPolicies.Refund).ConfigureAwait(false);
        var (given, at, withGrants) = (http.ReadId(request.HasId ? request.Id : null), RemoteRequests.InstantOf(request.At), request.Request.WithGrants);
        request.Request.Hold &= request.Request.HasId;
        var refund = requests.Read(http, request.Request);
        var paidBy = request.HasPaidBy ? request.PaidBy : null;
        if (paidBy is not null)
        {
            http.CheckRules(rules.Current, refund with { Rule = paidBy });
        }

        var (state, id) = await Misuse.CatchAsync(
            (asked, _) => admin.ReturnAsync(note, asked, at, given, paidBy), refund, "", CancellationToken.None).ConfigureAwait(false);
        http.NoteId(id);

        // A caller that wants grants reads the error of each rule.
        http.MarkRepeated((withGrants ? state : state.OrThrow()).IsRepeated);
        var isReturned = withGrants ? state.IsReturned : state.IsReturnedWith(id);
        return new() { Returned = isReturned && CallOutcomes.FailureOf(state) is null, State = RemoteAnswers.Write(state, withGrants, id) };
    }
}
