using System.Diagnostics.Metrics;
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

    private readonly IThrottle _throttle;
    private readonly ThrottleMiddlewareOptions _options;
    private readonly RequestMetrics _metrics;
    private readonly TimeProvider _time;
    private readonly ILogger _log;

    public ThrottleGate(IThrottle throttle, IOptions<ThrottleMiddlewareOptions> options, IMeterFactory meters, ILogger<ThrottleGate> log, TimeProvider? time = null) =>
        (_throttle, _log, _options, _time, _metrics) = (throttle, log, options.Value, time ?? TimeProvider.System, new(meters, time ?? TimeProvider.System));

    /// <summary>Asks the rule that the endpoint names. If it names none, or is not known yet, all rules that match are asked.</summary>
    public Task PassAsync(HttpContext context, RequestDelegate next) =>
        context.GetEndpoint()?.Metadata.GetMetadata<IThrottleMetadata>() is { } wanted
            ? wanted.Rule is { } rule ? PassAsync(context, rule, next) : next(context)
            : PassAsync(context, null, next);

    /// <summary>Asks one rule, or with null all that match, unless that was done before.</summary>
    public async Task PassAsync(HttpContext context, string? rule, RequestDelegate next)
    {
        var feature = context.Features.Get<IThrottleFeature>() as ThrottleFeature;
        if (feature?.Has(rule) == true)
        {
            await next(context).ConfigureAwait(false);
            return;
        }

        if (await AskAsync(context, rule).ConfigureAwait(false) is not { } decision)
        {
            return;
        }

        await using var lease = decision.IsAllowed ? HeldLease.Of(_throttle, decision, _time) : null;
        if (feature is null)
        {
            context.Features.Set<IThrottleFeature>(feature = new());
            context.Response.OnStarting(WriteFields, (this, context));
        }

        feature.Add(rule, decision);
        await (!decision.IsAllowed ? RefuseAsync(context, rule, decision)
            : CountsByStatus(decision) ? PassAndRefundAsync(context, rule, feature, decision, next)
            : _metrics.PassAsync(context, rule, next)).ConfigureAwait(false);
    }

    private bool CountsByStatus(Decision decision) =>
        _options.CountedStatuses.Count > 0 && decision.Rules.Any(rule => _options.CountedStatuses.ContainsKey(rule.Rule.Id));

    private Task PassAndRefundAsync(HttpContext context, string? rule, ThrottleFeature feature, Decision decision, RequestDelegate next) =>
        new StatusRefund(_throttle, _options.CountedStatuses, context, feature, decision, _log).RunAsync(() => _metrics.PassAsync(context, rule, next));

    /// <summary>
    /// Returns an id if the permits may have to go back to another machine. That can then be retried, and needs no token with the scope
    /// <c>refund</c>. Without a named rule, every request of the application would pay for an id.
    /// </summary>
    private RequestId? IdFor(string? rule) =>
        rule is not null && !_throttle.AnswersAtOnce && _options.CountedStatuses.ContainsKey(rule) ? new($"{Guid.NewGuid()}") : null;

    /// <summary>
    /// Writes the fields when the answer starts. So they survive an error page that clears the answer, and they replace the fields of another
    /// caller in a cached answer.
    /// </summary>
    private static Task WriteFields(object state)
    {
        var (gate, context) = ((ThrottleGate, HttpContext))state;

        // A refusal has the fields already, and the code that wrote it may have changed them.
        if (context.Features.Get<IThrottleFeature>() is { Decision.IsAllowed: true })
        {
            gate.SetFields(context);
        }

        return Task.CompletedTask;
    }

    private void SetFields(HttpContext context)
    {
        if (_options.WritesFields && context.Features.Get<IThrottleFeature>() is ThrottleFeature feature)
        {
            RateLimitFields.Set(context.Response.Headers, feature.Decisions);
            RateLimitFields.SetLegacy(context.Response.Headers, feature.Decision, _options.LegacyFields, _time);
        }
    }

    /// <summary>Asks; null where the client is gone or its request cannot be asked, which is answered then.</summary>
    private async ValueTask<Decision?> AskAsync(HttpContext context, string? rule)
    {
        try
        {
            var request = new ThrottleRequest(RequestAttributes.Of(context, _options), CostOf(context), _options.MaxWait) { Rule = rule, Id = IdFor(rule) };
            var asking = _throttle.AcquireAsync(request, context.RequestAborted);
            return await (asking.IsCompleted || _options.MaxWait == TimeSpan.Zero ? asking : _metrics.WaitAsync(asking, rule)).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
        {
            // The client has gone. The status is for logs and metrics.
            _metrics.CountRefused(rule, isCanceled: true);
            context.Response.StatusCode = ClientClosedRequest;
            return null;
        }
        catch (BadHttpRequestException e)
        {
            await ProblemJson.WriteAsync(context, ApiProblem.TooLong(e)).ConfigureAwait(false);
            return null;
        }
        catch (ArgumentException e) when (e is not UnknownRuleException and not ArgumentNullException)
        {
            // Only a cost attribute that is not a number remains: everything else was checked.
            await ProblemJson.WriteAsync(context, ApiProblem.Misuse(e)).ConfigureAwait(false);
            return null;
        }
    }

    private long CostOf(HttpContext context)
    {
        var cost = _options.Cost(context);
        return cost is >= 0 and <= Limits.MaxPermits
            ? cost
            : throw new InvalidOperationException($"The cost of {context.Request.Method} {context.Request.Path} is {cost}; use 0 to {Limits.MaxPermits}.");
    }

    private Task RefuseAsync(HttpContext context, string? rule, Decision decision)
    {
        _metrics.CountRefused(rule);
        SetFields(context);
        if (_options.OnRefused is not { } answer)
        {
            return ProblemJson.WriteAsync(context, ApiProblem.Refused(decision));
        }

        context.Response.StatusCode = ApiProblem.StatusOf(decision);
        return answer(context, decision);
    }
}
