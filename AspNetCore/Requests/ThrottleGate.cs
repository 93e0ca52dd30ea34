using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Throttle.AspNetCore.Answers;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.AspNetCore.Requests;

/// <summary>Asks the rules for a request, and answers it if they refuse.</summary>
internal sealed class ThrottleGate
{
    private const int ClientClosedRequest = 499;

    private readonly EndpointThrottle _throttle;
    private readonly ThrottleMiddlewareOptions _options;
    private readonly RegisteredParts _parts;
    private readonly RequestMetrics _metrics;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly ICollection<string>? _askedApart;
    private readonly RuleDirections? _directions;
    private readonly PageRules _pages;
    private readonly RequestCheck _check;
    private readonly DecisionLog _decisions;
    private readonly Func<HttpContext, ValueTask<ThrottleRequest>> _requestOf;

    public ThrottleGate(
        EndpointThrottle throttle,
        IOptions<ThrottleMiddlewareOptions> options,
        RegisteredParts parts,
        IMeterFactory meters,
        ILogger<ThrottleGate> log,
        RulesInForce rules,
        PageRules pages,
        RequestCheck check,
        DecisionLog decisions,
        TimeProvider? time = null,
        RuleDirections? directions = null)
    {
        _directions = directions;
        _pages = pages;
        _check = check;
        _decisions = decisions;
        _requestOf = options.Value.AttributesAsync is null ? context => new(RequestOf(context)) : AwaitRequestAsync;
        options.Value.FindRules = () => rules.Current;
        (_throttle, _options, _parts, _log, _time) = (throttle, options.Value, parts, log, time ?? TimeProvider.System);
        _metrics = new(meters, _time);
        Answers = new(_options, _time, decisions);
        Logins = new(throttle, _options.CountedStatuses);

        // Without the scope refund, a server takes back only whole decisions.
        _askedApart = IRemoteThrottle.IsRemote(throttle.Inner) ? _options.CountedStatuses.Keys : null;
    }

    public AnswerWriter Answers { get; }

    public FailedLogins Logins { get; }

    /// <summary>Asks the rules that the endpoint names. If it names none, or is not known yet, all rules that match are asked.</summary>
    public Task PassAsync(HttpContext context, RequestDelegate next)
    {
        if (ApplicationProblems.FindMisdirected(context) is { } problem)
        {
            return ApplicationProblems.WriteAsync(context, problem);
        }

        // The error page of a denial costs nothing. Otherwise the other limits would show whether the credentials were wrong.
        if (Logins.AreCounted && HeldResponse.IsHeld(context) && context.Features.Get<IStatusCodeReExecuteFeature>() is not null)
        {
            return next(context);
        }

        var named = NamedRules.Of(context, _parts);
        var known = _pages.WhenKnownAsync(context, named);
        if (!known.IsCompleted)
        {
            return PassAfterAsync(known, context, next);
        }

        var rules = ThrottleFeature.NotAsked(context, _pages.ForMethod(context, named));
        return Logins.AreCounted && NamedRules.IsHubTransport(context, _parts)
            ? PassUnlessLockedOutAsync(context, rules, next)
            : PassAsync(context, rules, next);
    }

    /// <summary>Answers with the refusal of a rule for failed logins, and with nothing else.</summary>
    public Task LockOutAsync(HttpContext context, Decision lockout)
    {
        (context.Features.Get<IThrottleFeature>() as ThrottleFeature)?.ForgetDecisions();
        _metrics.CountRefused(NamedRules.OfEndpoint(context).Contains(lockout.Rule?.Id, StringComparer.Ordinal) ? lockout.Rule?.Id : null);
        return Answers.RefuseAsync(context, lockout.Rule?.Id, lockout, isLockout: true);
    }

    private async Task PassAfterAsync(Task known, HttpContext context, RequestDelegate next)
    {
        await known.ConfigureAwait(false);
        await PassAsync(context, next).ConfigureAwait(false);
    }

    /// <summary>The requests that carry the messages of a hub take no permits, but they have credentials.</summary>
    private async Task PassUnlessLockedOutAsync(HttpContext context, string?[] rules, RequestDelegate next)
    {
        var lockout = await FindLockoutAsync(context, status: null).ConfigureAwait(false);
        await (lockout is null ? PassAsync(context, rules, next) : LockOutAsync(context, lockout)).ConfigureAwait(false);
    }

    private async Task<Decision?> FindLockoutAsync(HttpContext context, int? status) =>
        await EndpointUser.WithUserAsync(context, AttributesOfDeniedAsync).ConfigureAwait(false) is { } attributes
            ? await Logins.AskAsync(new(attributes), ThrottleFeature.NotAsked(context, NamedRules.OfEndpoint(context)), status).ConfigureAwait(false)
            : null;

    private async ValueTask<Attributes?> AttributesOfDeniedAsync(HttpContext context)
    {
        await AwaitedAttributes.OfDeniedAsync(context, _options).ConfigureAwait(false);
        return RequestAttributes.OfDenied(context, _options);
    }

    /// <summary>Answers a refusal. It can show whether the request has a user, so a request that authorization would deny counts as a failed login.</summary>
    private async Task RefuseAsync(HttpContext context, string? rule, Decision refusal)
    {
        var known = refusal.Rules.Select(answer => answer.Rule.Id).Concat(NamedRules.OfEndpoint(context).OfType<string>());
        if (Logins.AreCounted && known.Any(id => Logins.Counts(id, status: null)))
        {
            int? status = await EndpointUser.LacksUserAsync(context).ConfigureAwait(false) ? StatusCodes.Status401Unauthorized : null;
            if (await FindLockoutAsync(context, status).ConfigureAwait(false) is { } lockout)
            {
                await LockOutAsync(context, lockout).ConfigureAwait(false);
                return;
            }
        }

        _metrics.CountRefused(rule);
        await Answers.RefuseAsync(context, rule, refusal).ConfigureAwait(false);
    }

    private Task PassAsync(HttpContext context, string?[] rules, RequestDelegate next) => rules.Length == 0 ? next(context) : AdmitAsync(context, rules, next);

    private async Task AdmitAsync(HttpContext context, string?[] rules, RequestDelegate next)
    {
        await using var admission = new Admission(_throttle, _time, _askedApart);
        if (await AskAsync(context, admission, rules).ConfigureAwait(false) is not { } last)
        {
            return;
        }

        if (!last.IsAllowed)
        {
            _directions?.NoteIncoming(admission.Rule, last);
            await RefuseAsync(context, admission.Rule, last).ConfigureAwait(false);
            return;
        }

        var refunds = Note(context, admission);
        if (NamedRules.IsHubTransport(context, _parts)
            && context.GetEndpoint()!.Metadata.GetMetadata<IThrottleMetadata>() is not ThrottleAttribute { Builder: not null })
        {
            // An idle connection must not hold the places that its own calls need.
            await admission.DisposeAsync().ConfigureAwait(false);
        }

        await _metrics.PassAsync(context, admission.Rule, next).ConfigureAwait(false);
        refunds?.ForEach(refund => refund.NoteEndpointStatus());
    }

    /// <returns>The refunds of the rules that count by status; null if there are none.</returns>
    private List<StatusRefund>? Note(HttpContext context, Admission admission)
    {
        List<StatusRefund>? refunds = null;
        foreach (var (rule, decision, _) in admission.Taken)
        {
            _directions?.NoteIncoming(rule, decision);
            _decisions.Note(decision);
            var feature = Answers.Note(context, rule, decision);
            if (_options.CountedStatuses.Count > 0 && decision.Rules.Any(answer => _options.CountedStatuses.ContainsKey(answer.Rule.Id)))
            {
                var owner = _throttle.OwnerOf(decision);
                (refunds ??= []).Add(new StatusRefund(owner, _options.CountedStatuses, context, feature, decision, _log).Watch());
            }
        }

        return refunds;
    }

    /// <summary>Asks; null where the client is gone or its request cannot be asked, which is answered then.</summary>
    private async ValueTask<Decision?> AskAsync(HttpContext context, Admission admission, string?[] rules)
    {
        try
        {
            var request = await EndpointUser.WithUserAsync(context, _requestOf).ConfigureAwait(false);
            _check.Run(context, request.Attributes, rules);
            return await admission.AskAsync(request, rules, asked => AcquireAsync(asked, context.RequestAborted)).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
        {
            // The client has gone. The status is for logs and metrics.
            _metrics.CountRefused(admission.Rule, isCanceled: true);
            context.Response.StatusCode = ClientClosedRequest;
            return null;
        }
        catch (BadHttpRequestException e)
        {
            await ApplicationProblems.WriteAsync(context, ApiProblem.TooLong(e)).ConfigureAwait(false);
            return null;
        }
        catch (ArgumentException e) when (e is not UnknownRuleException and not ArgumentNullException)
        {
            // Only a cost attribute that is not a number remains: everything else was checked.
            await ApplicationProblems.WriteAsync(context, ApiProblem.Misuse(e)).ConfigureAwait(false);
            return null;
        }
    }

    private ValueTask<Decision> AcquireAsync(ThrottleRequest request, CancellationToken cancellationToken)
    {
        // Permits that may have to go back to another machine need an id. The return can then be retried, and needs no token with the scope
        // refund. Without a named rule, every request of the application would pay for an id.
        if (request is { Id: null, Rule: { } rule } && !_throttle.Inner.AnswersAtOnce && _options.CountedStatuses.ContainsKey(rule))
        {
            request = request with { Id = new($"{Guid.NewGuid()}") };
        }

        var asking = _throttle.AcquireAsync(request, cancellationToken);
        return asking.IsCompleted || _options.MaxWait == TimeSpan.Zero ? asking : _metrics.WaitAsync(asking, request.Rule);
    }

    private async ValueTask<ThrottleRequest> AwaitRequestAsync(HttpContext context)
    {
        await AwaitedAttributes.LoadAsync(context, _options).ConfigureAwait(false);
        return RequestOf(context);
    }

    private ThrottleRequest RequestOf(HttpContext context)
    {
        var (attributes, cost) = (RequestAttributes.Of(context, _options), _options.Cost(context));
        return cost is >= 0 and <= Limits.MaxPermits
            ? new(attributes, cost, _options.MaxWait)
            : throw new InvalidOperationException($"The cost of {context.Request.Method} {context.Request.Path} is {cost}; use 0 to {Limits.MaxPermits}.");
    }
}
