using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Throttle.AspNetCore.Requests;

/// <summary>The parts that an application has added. The service itself exists if endpoints can name rules.</summary>
internal sealed class RegisteredParts
{
    /// <summary>Whether the application itself has called <c>AddThrottleMiddleware</c>, so that it wants to limit requests, and not only hub calls.</summary>
    public bool IsAskedFor { get; set; }

    /// <summary>Whether the pipeline has <c>UseThrottle</c>.</summary>
    public bool HasMiddleware { get; set; }

    /// <summary>Whether <c>UseThrottle</c> stands only behind <c>UseEndpoints</c>.</summary>
    public bool IsAfterEndpoints { get; set; }

    /// <summary>Whether the invocations of hubs are limited.</summary>
    public bool HasHubFilter { get; set; }

    /// <summary>Returns the parts of an application, and registers them if they are not there yet.</summary>
    public static RegisteredParts Of(IServiceCollection services)
    {
        services.TryAddSingleton(new RegisteredParts());
        return (RegisteredParts)services.First(service => service.ServiceType == typeof(RegisteredParts)).ImplementationInstance!;
    }
}
