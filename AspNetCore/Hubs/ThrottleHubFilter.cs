using System.Collections.Concurrent;
using System.Reflection;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.Options;
using Throttle.AspNetCore.Answers;
using Throttle.AspNetCore.Requests;
using Throttle.Core;

namespace Throttle.AspNetCore.Hubs;

/// <summary>Asks the rules before each invocation of a hub method. A refusal fails that invocation, and leaves the connection open.</summary>
internal sealed class ThrottleHubFilter(IThrottle throttle, IOptions<ThrottleMiddlewareOptions> options, TimeProvider? time = null) : IHubFilter
{
    private readonly ConcurrentDictionary<(Type Hub, MethodInfo Method), (string Name, IThrottleMetadata? Limit)> _methods = new();

    public async ValueTask<object?> InvokeMethodAsync(HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next)
    {
        var (caller, hub) = (invocationContext.Context, invocationContext.Hub.GetType());
        var (name, limit) = _methods.GetOrAdd(
            (hub, invocationContext.HubMethod),
            static called => (called.Method.GetCustomAttribute<HubMethodNameAttribute>()?.Name ?? called.Method.Name, LimitOf(called.Method) ?? LimitOf(called.Hub)));
        if (limit is { Rule: null })
        {
            return await next(invocationContext).ConfigureAwait(false);
        }

        var request = new ThrottleRequest(AttributesOf(caller, hub.Name, name), 1, options.Value.MaxWait) { Rule = limit?.Rule };
        var decision = await throttle.AcquireAsync(request, caller.ConnectionAborted).ConfigureAwait(false);
        if (!decision.IsAllowed)
        {
            throw new HubException(ApiProblem.Refused(decision).Detail);
        }

        await using var lease = HeldLease.Of(throttle, decision, time ?? TimeProvider.System);
        return await next(invocationContext).ConfigureAwait(false);
    }

    /// <summary>Returns the nearest attribute of a hub or a method. Inherited ones come last.</summary>
    private static IThrottleMetadata? LimitOf(MemberInfo member) => member.GetCustomAttributes(inherit: true).OfType<IThrottleMetadata>().FirstOrDefault();

    private Attributes AttributesOf(HubCallerContext caller, string hub, string method)
    {
        var http = caller.GetHttpContext() ?? new DefaultHttpContext { User = caller.User ?? new() };
        return RequestAttributes.Make(
            [("hub", hub), ("hub-method", method), ("connection", caller.ConnectionId), .. RequestAttributes.Of(http, options.Value)], options.Value.Ignored);
    }
}
