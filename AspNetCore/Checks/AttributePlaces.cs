using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.RazorPages;
using Microsoft.AspNetCore.SignalR;
using Throttle.AspNetCore.Requests;

namespace Throttle.AspNetCore.Checks;

/// <summary>Knows in which places a <see cref="ThrottleAttribute"/> has an effect.</summary>
/// <param name="parts">The parts that the application has added; null for none.</param>
/// <param name="endpoints">The application's endpoints.</param>
internal sealed class AttributePlaces(RegisteredParts? parts, IReadOnlyList<Endpoint> endpoints)
{
    private const string AskYourself = "ask IThrottle in its code";

    /// <summary>Tells what to do about an attribute that limits nothing; null if it works.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "The interfaces of a grain are in use.")]
    public string? FixOf(MemberInfo member)
    {
        var (type, method) = (member as Type ?? member.DeclaringType!, member as MethodInfo);
        if (type.GetInterfaces().Any(contract => contract.FullName == "Orleans.Runtime.IAddressable"))
        {
            return "It is the attribute for endpoints; grains need Throttle.Client.Filters.ThrottleAttribute";
        }

        if (type.IsAssignableTo(typeof(Hub)))
        {
            return method is not null && (!IsCallable(method) || method.GetBaseDefinition().DeclaringType == typeof(Hub))
                ? $"Clients do not invoke this method; {AskYourself}"
                : parts is { HasHubFilter: true } ? null : "Call AddSignalR().AddThrottle()";
        }

        if (method is not null && IsPage(type))
        {
            return "A Razor page is one endpoint; move it to the class, or use a rule that matches the attribute 'method'";
        }

        if (type.IsAssignableTo(typeof(IComponent))
            && (method is not null || !(type.IsAbstract || type.IsDefined(typeof(Microsoft.AspNetCore.Components.RouteAttribute)))))
        {
            return $"Only the request for a page is an endpoint; move it to the page, or {AskYourself}";
        }

        return parts is null ? "Call AddThrottleMiddleware on the application's services"
            : IsOfEndpoints(type, method) || IsMapped(member, type) ? null
            : $"No endpoint has it with the rule '{RuleOf(member)}'; move it to a handler, an action or a controller, or {AskYourself}";
    }

    private static string RuleOf(MemberInfo member) => member.GetCustomAttribute<ThrottleAttribute>()!.Rule;

    private static bool IsPage(Type type) => type.IsAssignableTo(typeof(PageModel)) || type.IsAssignableTo(typeof(PageBase));

    private static bool IsCallable(MethodInfo method) => method is { IsPublic: true, IsStatic: false };

    /// <summary>Whether the framework makes endpoints of a class: a controller, a page, or a gRPC service.</summary>
    private static bool IsOfEndpoints(Type type, MethodInfo? method) =>
        (method is null || (IsCallable(method) && !method.IsDefined(typeof(NonActionAttribute))))
        && type.IsClass
        && (type.IsDefined(typeof(ControllerAttribute)) || type.Name.EndsWith("Controller", StringComparison.Ordinal) || IsPage(type)
            || type.IsAssignableTo(typeof(IComponent))
            || type.GetCustomAttributes().Any(attribute => attribute.GetType().Name == "BindServiceMethodAttribute"));

    /// <summary>
    /// Whether an endpoint has the attribute from this place. Other frameworks copy the attributes of a class, and name it in their endpoint.
    /// </summary>
    private bool IsMapped(MemberInfo member, Type type)
    {
        var rule = RuleOf(member);
        return endpoints.Any(endpoint => HasRule(endpoint) && (HasHandler(endpoint) || NamesType(endpoint)));

        bool HasRule(Endpoint endpoint) =>
            endpoint.Metadata.GetOrderedMetadata<ThrottleAttribute>().Any(attribute => attribute.Builder is null && attribute.Rule == rule);

        bool HasHandler(Endpoint endpoint) =>
            endpoint.Metadata.OfType<MethodInfo>().Append(endpoint.RequestDelegate?.Method).Any(method => method?.HasSameMetadataDefinitionAs(member) == true);

        bool NamesType(Endpoint endpoint) => member is Type && endpoint.DisplayName?.Contains(type.Name, StringComparison.Ordinal) == true;
    }
}
