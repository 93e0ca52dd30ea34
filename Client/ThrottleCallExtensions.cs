using System.Collections.Concurrent;

namespace Orleans;

/// <summary>Helps an application's grain call filters.</summary>
public static class ThrottleCallExtensions
{
    private static readonly ConcurrentDictionary<Type, bool> AreOurs = [];

    /// <summary>Whether a call goes to a grain or a grain service of Throttle, whoever makes it.</summary>
    /// <remarks>
    /// Throttle makes many such calls by itself, without a <see cref="RequestContext"/>. A filter that denies by default must let them
    /// pass. A call to your own grain is never one of them, even if its method has <c>[Throttle]</c>.
    /// </remarks>
    /// <param name="context">The context of an incoming or an outgoing filter.</param>
    public static bool IsThrottleCall(this IGrainCallContext context)
    {
        ArgumentNullException.ThrowIfNull(context);

        // Orleans makes the ticks of a grain's timer through an interface of its own.
        var target = (context as IIncomingGrainCallContext)?.TargetContext.GrainInstance;
        return IsOurs(context.Request.GetInterfaceType()) || (target is not null && IsOurs(target.GetType()));
    }

    private static bool IsOurs(Type type) =>
        AreOurs.GetOrAdd(type, static unknown => unknown.Assembly.GetName().Name is "Throttle.Grains" or "Throttle.Grains.Interfaces");
}
