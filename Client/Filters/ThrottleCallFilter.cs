using System.Collections.Concurrent;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Serialization.Invocation;
using Throttle.Client.Rules;
using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.Client.Filters;

/// <summary>Enforces <see cref="ThrottleAttribute"/>, and checks the attributes when the silo starts.</summary>
internal sealed class ThrottleCallFilter(IServiceProvider services) : IIncomingGrainCallFilter, IConfigurationValidator
{
    private readonly ConcurrentDictionary<(Type Grain, MethodInfo Method), ThrottledMethod?> _methods = new();

    public void ValidateConfiguration()
    {
        var methods = services.GetRequiredService<IOptions<GrainTypeOptions>>().Value.Classes.SelectMany(ThrottledMethod.AllOf).ToArray();
        if (methods is [var first, ..] && services.GetService<IServiceProviderIsService>()?.IsService(typeof(IThrottle)) == false)
        {
            throw new OrleansConfigurationException($"[Throttle] on {first.Name} needs an IThrottle; call services.AddThrottleClient().");
        }
    }

    public Task Invoke(IIncomingGrainCallContext context)
    {
        // A method that returns IAsyncEnumerable arrives as an argument of a call to one of Orleans' extensions.
        var request = context.Request.GetInterfaceType() == typeof(IAsyncEnumerableGrainExtension)
            && context.Request.GetArgumentCount() > 1 && context.Request.GetArgument(1) is IInvokable streaming
            ? streaming
            : context.Request;
        return context.TargetContext.GrainInstance is IGrain grain && request.GetMethod() is { } declared
            && _methods.GetOrAdd((grain.GetType(), declared), static call => ThrottledMethod.Find(call.Grain, call.Method)) is { } method
            ? LimitAsync(method.RequestOf(context.TargetContext, request), method.NamesKey, context)
            : context.Invoke();
    }

    // The awaits keep their context, because the call must run on the grain's scheduler.
    private async Task LimitAsync(ThrottleRequest request, bool namesKey, IIncomingGrainCallContext context)
    {
        var throttle = services.GetRequiredService<IThrottle>();
        if (!namesKey && services.GetService<IRules>() is { } rules and not ClusterRules { Ready.IsCompleted: false }
            && rules.Current is var set && set.IndexOf(request.Rule!) is >= 0 and var index && set.Rules[index].Key.Count == 0)
        {
            // A rule without key attributes is one limit for all grains.
            request = request with { Key = "" };
        }

        var decision = await throttle.AcquireAsync(request, context.Request.GetCancellationToken());
        await using var lease = new PermitLease(throttle, decision, services.GetKeyedService<TimeProvider>(TimeProviderNames.Grains)).ThrowIfRefused();
        await context.Invoke();
    }
}
