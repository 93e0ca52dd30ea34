using Grpc.Core;
using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Remote.Messages;
using Throttle.Server.Audit;
using Throttle.Server.Http;
using Wire = Throttle.Remote.Protocol;

namespace Throttle.Server.Remote;

/// <content>Lets clients take permits ahead.</content>
internal sealed partial class RemoteGrpc
{
    /// <inheritdoc/>
    public override async Task<Wire.PrefetchResponse> Prefetch(Wire.PrefetchRequest request, ServerCallContext context)
    {
        var asked = requests.Read(context.GetHttpContext(), request.Request ?? throw Invalid("request", "missing", "the request that the permits are for"));
        var op = OpOf(request);

        // A client may only answer alone if no other rule has to see the request.
        var state = await Misuse.CatchAsync(throttle.PeekAsync, asked with { Cost = 0, MaxWait = default, Id = null }, "", context.CancellationToken)
            .ConfigureAwait(false);
        if (state.Rules is not [var only] || !only.Rule.MayPrefetch())
        {
            return new();
        }

        if (only.Error is { } unreachable)
        {
            throw new FailureException(unreachable);
        }

        if (await throttle.RunAsync(only.Rule.Id, only.Key, op, context.CancellationToken).ConfigureAwait(false) is not { } answer)
        {
            return new();
        }

        var (decision, kept, lifeTicks, retryAfterTicks) = answer.OrThrow();
        return new()
        {
            Rule = RuleMessages.Write(new RuleDecision(only.Rule, only.Key, decision), withGrant: true),
            Kept = kept,
            Life = MessageTime.Write(new TimeSpan(lifeTicks)),
            RetryAfter = MessageTime.Write(new TimeSpan(retryAfterTicks)),
        };
    }

    private static PrefetchOp OpOf(Wire.PrefetchRequest request)
    {
        return new(request.Client, Checked(request.Held, "held"), Checked(request.Returned, "returned"), Checked(request.Wanted, "wanted"))
        {
            Answered = new(
                Checked(request.AnsweredAllowed, "answered_allowed"),
                Checked(request.AnsweredRefused, "answered_refused"),
                0,
                0,
                Checked(request.AnsweredPermits, "answered_permits")),
        };

        static long Checked(long value, string field) =>
            value is >= 0 and <= Limits.MaxPermits ? value : throw Invalid(field, $"{value}", $"0 to {Limits.MaxPermits}");
    }

    private static ApiProblemException Invalid(string field, string value, string allowed) => new(ApiProblem.InvalidField(field, value, allowed));
}
