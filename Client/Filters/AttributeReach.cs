using System.Reflection;

namespace Throttle.Client.Filters;

/// <summary>Finds the places of a <see cref="ThrottleAttribute"/> that the call filter never sees.</summary>
/// <param name="grains">The application's grain classes on this host.</param>
internal sealed class AttributeReach(Type[] grains)
{
    private const string ForOtherCode = "It is the attribute for grains; endpoints and hubs need "
        + "Throttle.AspNetCore.Requests.ThrottleAttribute, and other code must ask IThrottle";

    private const string ForOtherMethods = "Only calls of a grain interface are limited; move it to one of their methods, or ask IThrottle";

    private const string ForStreams = "A refusal could lose an event. Keep the attribute on methods of a grain interface; "
        + "in the handler, await WaitForPermitsAsync of a bucket, or pass the event to EnqueueAsync of a queue";

    private const string ForReminders = "Put it on that method too, or only on the methods that it should limit";

    /// <summary>Returns the type that has the attribute, or whose method has it.</summary>
    public static Type TypeOf(MemberInfo member) => member as Type ?? member.DeclaringType!;

    /// <summary>Tells what to do about an attribute that no grain call reaches; null if calls reach it, or may on another host.</summary>
    public string? FixOf(MemberInfo member)
    {
        var type = TypeOf(member);
        var users = UsersOf(type);
        if (users.Length > 0)
        {
            return FixOf(member, users);
        }

        // Grains may inherit from a type that is no grain itself. A host without grains cannot tell that of an interface.
        if (type.IsInterface && (grains.Length == 0 || type.IsAssignableTo(typeof(IGrain))))
        {
            return null;
        }

        if (!type.IsAssignableTo(typeof(IAddressable)))
        {
            return ForOtherCode;
        }

        if (type.IsInterface)
        {
            return ForOtherMethods;
        }

        var mayBeBaseClass = type.IsAbstract || (member is Type && !type.IsSealed && type.IsAssignableTo(typeof(IGrainBase)));
        return mayBeBaseClass ? null : FixOf(member, [type]);
    }

    /// <summary>Lists the handlers that the attribute of a class leaves out, each with its fix.</summary>
    public IEnumerable<(string Handlers, string Fix)> GapsOf(MemberInfo member)
    {
        var users = member is Type { IsClass: true } type ? UsersOf(type) : [];
        if (users.Any(HandlesEvents))
        {
            yield return ("its stream handlers", ForStreams);
        }

        if (users.Any(HasUnlimitedReminders))
        {
            yield return ("ReceiveReminder", ForReminders);
        }
    }

    private static string? FixOf(MemberInfo member, Type[] users)
    {
        var isHandler = member is MethodInfo && users.Any(grain => ContractsOf(member, grain).Any(IsOfEvents));
        if (isHandler)
        {
            return ForStreams;
        }

        if (users.Any(grain => ContractsOf(member, grain).Any(contract => IsCalled(contract, grain))))
        {
            return null;
        }

        return users.Any(HandlesEvents) ? ForStreams : ForOtherMethods;
    }

    /// <summary>Lists the interfaces of a grain that have a method to which the attribute applies.</summary>
    private static IEnumerable<Type> ContractsOf(MemberInfo member, Type grain)
    {
        var contracts = grain.GetInterfaces();
        if (member is MethodInfo method)
        {
            return contracts.Where(contract => Has(grain.GetInterfaceMap(contract), method));
        }

        return contracts.Where(contract => !ThrottledMethod.IsOfOrleans(contract) && contract.GetMethods().Length > 0);
    }

    private static bool Has(InterfaceMapping map, MethodInfo method)
    {
        // An override inherits the attribute.
        var definition = method.GetBaseDefinition();
        var methods = map.InterfaceMethods.Concat(map.TargetMethods);
        return methods.Any(other => other?.GetBaseDefinition().HasSameMetadataDefinitionAs(definition) == true);
    }

    /// <summary>Whether messages arrive through an interface. A plain one counts if a grain interface extends it.</summary>
    private static bool IsCalled(Type contract, Type grain) => grain.IsAssignableTo(typeof(IGrain))
        && grain.GetInterfaces().Any(called => called.IsAssignableTo(typeof(IAddressable)) && called.IsAssignableTo(contract));

    // Orleans delivers events to an extension of the grain, which calls the handler directly.
    private static bool IsOfEvents(Type contract) =>
        contract.Namespace is "Orleans.Streams" or "Orleans.Streams.Core" or "Orleans.BroadcastChannel";

    private static bool HandlesEvents(Type grain) => grain.GetInterfaces().Any(IsOfEvents);

    private static bool HasUnlimitedReminders(Type grain) => grain.GetInterface(ThrottledMethod.Remindable) is { } contract
        && !grain.GetInterfaceMap(contract).TargetMethods.Any(method => method.IsDefined(typeof(ThrottleAttribute)));

    private static bool Inherits(Type grain, Type type)
    {
        for (var ancestor = grain; ancestor is not null; ancestor = ancestor.BaseType)
        {
            if (ancestor.HasSameMetadataDefinitionAs(type))
            {
                return true;
            }
        }

        return grain.GetInterfaces().Any(type.HasSameMetadataDefinitionAs);
    }

    private Type[] UsersOf(Type type) => Array.FindAll(grains, grain => Inherits(grain, type));
}
