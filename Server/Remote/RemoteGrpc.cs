using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Remote.Messages;
using Throttle.Server.Audit;
using Throttle.Server.Grpc;
using Throttle.Server.Hosting;
using Throttle.Server.Http;
using Service = Throttle.Remote.Protocol.Throttle;
using Wire = Throttle.Remote.Protocol;

namespace Throttle.Server.Remote;

/// <summary>Throttle's own gRPC service. Its words, limits and scopes are those of the HTTP API.</summary>
internal sealed partial class RemoteGrpc(
    IThrottle throttle, AdminBuckets admin, IRules rules, RemoteRequests requests, RemoteAnswers answers, GrpcReplay replay,
    WaitingRequests waiting, MiddlewareAttributes middleware, ServerOptions? options = null)
    : Service.ThrottleBase
{
    // An application that embeds the API has no options of a server.
    private readonly int _maxRequests = (options ?? new()).MaxRequests;

    /// <inheritdoc/>
    [OwnIdempotency]
    public override Task<Wire.Decision> Acquire(Wire.AcquireRequest request, ServerCallContext context) =>
        AskAsync(waiting.ReserveAsync, request, context);

    /// <inheritdoc/>
    [OwnIdempotency]
    public override Task<Wire.Decision> Peek(Wire.AcquireRequest request, ServerCallContext context) => AskAsync(throttle.PeekAsync, request, context, isPeek: true);

    /// <inheritdoc/>
    [OwnIdempotency]
    public override Task<Wire.Decision> Hold(Wire.AcquireRequest request, ServerCallContext context)
    {
        request.Hold = true;
        return AskAsync(waiting.AcquireAsync, request, context);
    }

    /// <inheritdoc/>
    [OwnIdempotency]
    public override Task<Wire.CompareEndpointsResponse> CompareEndpoints(Wire.CompareEndpointsRequest request, ServerCallContext context)
    {
        var outline = RemoteOutlines.Read(request);
        middleware.Learn(outline);
        return Task.FromResult(EndpointComparison.Answer(outline, rules.Current, context));
    }

    /// <inheritdoc/>
    public override Task AcquireEach(
        IAsyncStreamReader<Wire.AcquireEachRequest> requestStream, IServerStreamWriter<Wire.AcquireEachResponse> responseStream, ServerCallContext context) =>
        new RemoteStream(answers, new(rules, context.GetHttpContext()), context.GetHttpContext(), _maxRequests, context.CancellationToken)
            .RunAsync(requestStream, responseStream);

    /// <inheritdoc/>
    [OwnIdempotency]
    public override async Task<Wire.SettleResponse> Settle(Wire.SettleRequest request, ServerCallContext context)
    {
        IReadOnlyList<SettledRule> settled;
        try
        {
            context.GetHttpContext().CheckProof(rules.Current, request.Hold);
            settled = await throttle.SettleAsync(
                request.Hold, request.HasCost ? request.Cost : null, RemoteRequests.AttributesOf(request.Attributes), context.CancellationToken).ConfigureAwait(false);
        }
        catch (FormatException)
        {
            throw NotFrom("hold", request.Hold);
        }
        catch (ArgumentException e) when (e is not ArgumentNullException)
        {
            throw new ApiProblemException(Misuse.ProblemOf(e, ""));
        }

        context.GetHttpContext().MarkRepeated((request.WithGrants ? settled : settled.OrThrow()).IsRepeated());
        var response = new Wire.SettleResponse();
        response.Rules.Add(settled.Select(rule => new Wire.SettledRule
        {
            Rule = RuleMessages.Write(
                rule.Error is { } error ? new RuleDecision(rule.Rule, rule.Key, error)
                    : new RuleDecision(rule.Rule, rule.Key, LimiterDecision.Allowed(rule.Remaining, rule.Remaining, 0, 0, default)),
                request.WithGrants),
            Known = rule.Settlement is not null,
            Charged = rule.Settlement?.Charged ?? 0,
            Uncharged = rule.Settlement?.Uncharged ?? 0,
            Late = rule.Settlement?.IsLate ?? false,
            Repeated = rule.IsRepeated,
        }));
        return response;
    }

    /// <inheritdoc/>
    public override async Task<Wire.RenewResponse> Renew(Wire.RenewRequest request, ServerCallContext context)
    {
        var renewed = await UseAsync(throttle.RenewLeaseOrThrowAsync, request.Lease, context).ConfigureAwait(false);
        return new() { ExpiresAt = renewed is { } expiresAt ? MessageTime.Write(expiresAt) : null };
    }

    /// <inheritdoc/>
    [OwnIdempotency]
    public override async Task<Wire.Decision> Pause(Wire.PauseRequest request, ServerCallContext context)
    {
        var (asked, duration) = (request.Request, MessageTime.Read(request.Duration));
        if (asked is null || request.Duration is null || duration < TimeSpan.Zero)
        {
            throw new ApiProblemException(asked is null
                ? ApiProblem.InvalidField("request", "missing", "its attributes, or a rule and a key")
                : ApiProblem.InvalidField("duration", request.Duration is null ? "missing" : $"{duration}", "zero or more"));
        }

        var chosen = requests.Read(context.GetHttpContext(), asked);
        var state = await Misuse.CatchAsync((paused, cancelled) => throttle.PauseAsync(paused, duration, cancelled), chosen, "", context.CancellationToken)
            .ConfigureAwait(false);

        // A caller that wants grants reads the error of each rule.
        return RemoteAnswers.Write(asked.WithGrants ? state : state.OrThrow(), asked.WithGrants, id: null, isPeek: true);
    }

    /// <inheritdoc/>
    [OwnIdempotency]
    public override async Task<Wire.StartResponse> Start(Wire.StartRequest request, ServerCallContext context)
    {
        var http = context.GetHttpContext();
        var start = request.Granted is not null
            ? await throttle.Spacing.StartAsync(GrantedOf(http, request), context.CancellationToken).ConfigureAwait(false)
            : await Misuse.CatchAsync(
                (asked, cancelled) => throttle.Spacing.StartAsync(asked, AtOf(request), cancelled), CallOf(http, request), "", context.CancellationToken).ConfigureAwait(false);
        return new()
        {
            Outcome = start.Outcome switch
            {
                PermitOutcome.Started => Wire.StartResponse.Types.Outcome.Started,
                PermitOutcome.Wait => Wire.StartResponse.Types.Outcome.Wait,
                PermitOutcome.Unavailable => Wire.StartResponse.Types.Outcome.Unavailable,
                _ => Wire.StartResponse.Types.Outcome.Expired,
            },
            Within = MessageTime.WriteEnd(start.Within.Ticks),
            Wait = MessageTime.Write(start.Wait),
            Error = start.Error?.ToString() ?? "",
        };
    }

    /// <inheritdoc/>
    public override async Task<Wire.ReportStartedResponse> ReportStarted(Wire.ReportStartedRequest request, ServerCallContext context)
    {
        var (http, call, ago) = (context.GetHttpContext(), request.Call ?? throw RemoteRequests.Missing("call"), MessageTime.Read(request.Ago));
        if (ago < TimeSpan.Zero)
        {
            throw new ApiProblemException(ApiProblem.InvalidField("ago", $"{ago}", "zero or more"));
        }

        return new()
        {
            Useful = call.Granted is { } granted
                ? await throttle.Spacing.ReportStartedAsync(requests.Read(http, granted), ago, context.CancellationToken).ConfigureAwait(false)
                : await Misuse.CatchAsync(
                    (asked, cancelled) => throttle.Spacing.ReportStartedAsync(asked, AtOf(call), ago, cancelled), CallOf(http, call), "", context.CancellationToken)
                    .ConfigureAwait(false),
        };
    }

    private static DateTimeOffset AtOf(Wire.StartRequest call) => RemoteRequests.InstantOf(call.At) ?? throw RemoteRequests.Missing("at");

    private Decision GrantedOf(HttpContext http, Wire.StartRequest call)
    {
        var decision = requests.Read(http, call.Granted);
        return call.Asked is null ? decision : decision.WithAsked(requests.Read(http, call.Asked));
    }

    private ThrottleRequest CallOf(HttpContext http, Wire.StartRequest call) => requests.Read(http, call.Request ?? throw RemoteRequests.Missing("call"));

    private async Task<Wire.Decision> AskAsync(
        Func<ThrottleRequest, CancellationToken, ValueTask<Decision>> ask, Wire.AcquireRequest request, ServerCallContext context, bool isPeek = false)
    {
        var http = context.GetHttpContext();
        if (http.ReadId(request.HasId ? request.Id : null) is { } id)
        {
            request.Id = id;
        }

        var asked = requests.Read(http, request);
        var decision = await Misuse.CatchAsync(ask, asked, "", context.CancellationToken).ConfigureAwait(false);
        http.MarkRepeated(decision.IsRepeated);
        return RemoteAnswers.Write(decision, request.WithGrants, asked.Id?.Text, isPeek);
    }

    private async ValueTask<T> UseAsync<T>(Func<string, CancellationToken, ValueTask<T>> use, string lease, ServerCallContext context)
    {
        try
        {
            context.GetHttpContext().CheckProof(rules.Current, lease);
            return await use(lease, context.CancellationToken).ConfigureAwait(false);
        }
        catch (FormatException)
        {
            throw NotFrom("lease", lease);
        }
    }

    private static ApiProblemException NotFrom(string field, string value) =>
        new(ApiProblem.InvalidField(field, $"'{ApiProblem.Shorten(value)}'", $"the field {field} of an allowed answer"));

    /// <summary>Checks the caller's token, and returns the caller's name for the audit log.</summary>
    /// <param name="http">The call.</param>
    /// <param name="policy">One of <see cref="TokenPolicies"/>.</param>
    /// <param name="rule">The rule that the call concerns; null if it is checked elsewhere.</param>
    /// <param name="key">The key of the bucket.</param>
    private async Task<EditNote> AuthorizeAsync(HttpContext http, string policy, string? rule = null, string key = "")
    {
        await http.RequireAsync(policy).ConfigureAwait(false);
        if (rule is not null)
        {
            http.CheckRules(rules.Current, new ThrottleRequest([]) { Rule = rule });
        }

        KeyLength.Check(key, "key");
        return http.NoteOf();
    }
}
