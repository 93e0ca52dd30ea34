using System.Reflection;
using Throttle.Core;

namespace Throttle.Tests.Server.Applications;

/// <summary>A decorator that implements <see cref="IThrottle"/> without Throttle's base class.</summary>
public class ForwardingThrottle : DispatchProxy
{
    private IThrottle _inner = null!;

    public static IThrottle Around(IThrottle inner)
    {
        var proxy = Create<IThrottle, ForwardingThrottle>();
        ((ForwardingThrottle)proxy)._inner = inner;
        return proxy;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod!.Invoke(_inner, args);
}
