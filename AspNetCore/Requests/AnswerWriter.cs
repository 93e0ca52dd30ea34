using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Throttle.AspNetCore.Answers;
using Throttle.Core;

namespace Throttle.AspNetCore.Requests;

/// <summary>Writes the decisions of a request into its response: the header fields, and the whole answer to a refusal.</summary>
internal sealed class AnswerWriter(ThrottleMiddlewareOptions options, TimeProvider time, DecisionLog log)
{
    /// <summary>Notes a decision for the header fields, and for the rest of the pipeline.</summary>
    public ThrottleFeature Note(HttpContext context, string? rule, Decision decision)
    {
        if (context.Features.Get<IThrottleFeature>() is not ThrottleFeature feature)
        {
            context.Features.Set<IThrottleFeature>(feature = new());
            context.Response.OnStarting(WriteFields, (this, context));
        }

        feature.Add(rule, decision);
        return feature;
    }

    /// <summary>Answers a refusal. A lockout must look the same for right and for wrong credentials.</summary>
    public Task RefuseAsync(HttpContext context, string? rule, Decision decision, bool isLockout = false)
    {
        log.Note(decision);
        SetFields(context, Note(context, rule, decision));
        if (options.OnRefused is not { } answer)
        {
            var problem = ApiProblem.Refused(decision);
            return isLockout
                ? ApplicationProblems.WriteAnonymouslyAsync(context, problem)
                : ApplicationProblems.WriteAsync(context, problem);
        }

        context.Response.StatusCode = ApiProblem.StatusOf(decision);
        return answer(context, decision);
    }

    /// <summary>Runs a handler, and answers a refusal that it throws.</summary>
    public async Task CatchAsync(HttpContext context, RequestDelegate handle)
    {
        try
        {
            await handle(context).ConfigureAwait(false);
        }
        catch (ThrottleRefusedException refused) when (!context.Response.HasStarted)
        {
            context.Response.Clear();
            await RefuseAsync(context, refused.Decision.Rule?.Id, refused.Decision).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Writes the fields when the answer starts. So they survive an error page that clears the answer, and they replace the fields of another
    /// caller in a cached answer.
    /// </summary>
    private static Task WriteFields(object state)
    {
        var (writer, context) = ((AnswerWriter, HttpContext))state;

        // A refusal has the fields already, and the code that wrote it may have changed them.
        if (context.Features.Get<IThrottleFeature>() is ThrottleFeature { Decision.IsAllowed: true } feature)
        {
            if (context.Response.StatusCode == StatusCodes.Status429TooManyRequests)
            {
                writer.AddFields(context.Response.Headers, feature);
            }
            else
            {
                writer.SetFields(context, feature);
            }
        }

        return Task.CompletedTask;
    }

    private void SetFields(HttpContext context, ThrottleFeature feature)
    {
        if (options.WritesFields)
        {
            RateLimitFields.Set(context.Response.Headers, feature.Decisions);
            RateLimitFields.SetLegacy(context.Response.Headers, feature.Decision, options.LegacyFields, time);
        }
    }

    /// <summary>Adds this application's limits behind those of a backend that has refused. The older fields have room for one limit, the backend's.</summary>
    private void AddFields(IHeaderDictionary headers, ThrottleFeature feature)
    {
        IHeaderDictionary own = new HeaderDictionary();
        RateLimitFields.Set(own, options.WritesFields ? feature.Decisions : []);
        foreach (var (name, members) in own)
        {
            // A backend's field without quotes has the older form, which is no list.
            if (headers[name] is var theirs && (theirs.Count == 0 || theirs[0]?.StartsWith('"') == true))
            {
                headers[name] = string.Join(", ", StringValues.Concat(theirs, members).ToArray());
            }
        }
    }
}
