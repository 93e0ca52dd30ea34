using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.Options;
using Throttle.AspNetCore.Answers;
using Throttle.AspNetCore.Requests;
using Throttle.Core;

namespace Throttle.AspNetCore.Hubs;

/// <summary>Asks the rules before each invocation of a hub method. A refusal fails that invocation, and leaves the connection open.</summary>
internal sealed class ThrottleHubFilter(
    EndpointThrottle throttle, IOptions<ThrottleMiddlewareOptions> options, DecisionLog log, TimeProvider? time = null)
    : IHubFilter
{
    private readonly ConcurrentDictionary<(Type Hub, MethodInfo Method), (string Name, IThrottleMetadata? Limit)> _methods = new();
    private readonly ConditionalWeakTable<HubCallerContext, ConcurrentDictionary<string, (string?[] Rules, long At)>> _naming = [];
    private readonly TimeProvider _time = time ?? TimeProvider.System;

    public async ValueTask<object?> InvokeMethodAsync(HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next)
    {
        var (caller, hub) = (invocationContext.Context, invocationContext.Hub.GetType());
        var (name, limit) = _methods.GetOrAdd(
            (hub, invocationContext.HubMethod),
            static called => (called.Method.GetCustomAttribute<HubMethodNameAttribute>()?.Name ?? called.Method.Name, LimitOf(called.Method) ?? LimitOf(called.Hub)));
        var rules = NamedRules.IsOfFramework(hub) ? await RulesThatNameAsync(caller, hub.Name, name).ConfigureAwait(false) : NamedRules.Of(limit);
        if (rules.Length == 0)
        {
            return await next(invocationContext).ConfigureAwait(false);
        }

        await using var admission = new Admission(throttle, _time, options.Value.CountedStatuses.Keys);
        var request = new ThrottleRequest(await AttributesOfAsync(caller, hub.Name, name).ConfigureAwait(false), 1, options.Value.MaxWait);
        var decision = await admission.AskAsync(request, rules, asked => throttle.AcquireAsync(asked, caller.ConnectionAborted)).ConfigureAwait(false);
        if (!decision.IsAllowed)
        {
            log.Note(decision);
            throw new HubException(ApiProblem.Refused(decision).Detail, new ThrottleRefusedException(decision));
        }

        foreach (var (_, taken, _) in admission.Taken)
        {
            log.Note(taken);
        }

        await ReturnUncountedAsync(admission).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return await next(invocationContext).ConfigureAwait(false);
    }

    /// <summary>A hub call has no status. So a rule that counts only some statuses, and merely matches the call, gets its permit back.</summary>
    private async Task ReturnUncountedAsync(Admission admission)
    {
        var counted = options.Value.CountedStatuses;
        if (counted.Count > 0 && admission.Taken[0] is (null, var matched, _)
            && Admission.PartOf(matched, answer => answer.Lease is null && counted.ContainsKey(answer.Rule.Id)) is { Rules.Count: > 0 } uncounted)
        {
            await throttle.Inner.ReturnAsync(uncounted, CancellationToken.None).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Finds the rules that match a call only because of the hub's name. A server does not reveal the conditions of its rules, so they are found by
    /// looking twice. A connection remembers them for a minute.
    /// </summary>
    private async ValueTask<string?[]> RulesThatNameAsync(HubCallerContext caller, string hub, string method)
    {
        var known = _naming.GetValue(caller, static _ => new(StringComparer.Ordinal));
        if (!known.TryGetValue(method, out var found) || _time.GetElapsedTime(found.At) >= TimeSpan.FromMinutes(1))
        {
            var named = await MatchingAsync(hub).ConfigureAwait(false);
            var others = named.Length == 0 ? [] : await MatchingAsync("").ConfigureAwait(false);
            known[method] = found = ([.. named.Except(others, StringComparer.Ordinal)], _time.GetTimestamp());
        }

        return found.Rules;

        async Task<string[]> MatchingAsync(string name)
        {
            var attributes = await AttributesOfAsync(caller, name, method).ConfigureAwait(false);
            var seen = await throttle.PeekAsync(new(attributes, 0), caller.ConnectionAborted).ConfigureAwait(false);
            return [.. seen.Rules.Where(answer => answer.Error is null || name.Length == 0).Select(answer => answer.Rule.Id)];
        }
    }

    /// <summary>Returns the nearest attribute of a hub or a method. Inherited ones come last.</summary>
    private static IThrottleMetadata? LimitOf(MemberInfo member) => member.GetCustomAttributes(inherit: true).OfType<IThrottleMetadata>().FirstOrDefault();

    private async ValueTask<Attributes> AttributesOfAsync(HubCallerContext caller, string hub, string method)
    {
        var http = caller.GetHttpContext() ?? new DefaultHttpContext { User = caller.User ?? new() };

        // The calls of a connection share its context, and may run side by side.
        var awaited = await AwaitedAttributes.FindAsync(http, options.Value).ConfigureAwait(false);
        (string, string)[] first = [("hub", hub), ("hub-method", method), ("connection", caller.ConnectionId), .. awaited];
        return RequestAttributes.Of(http, options.Value, first);
    }
}
