using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization.Serializers;

namespace Throttle.Client.Rules;

/// <summary>Finds the cached rules of the client or silo that created a grain reference.</summary>
internal static class CallersRules
{
    /// <summary>Returns the rules; null if the host does not follow them, or has not fetched them yet.</summary>
    public static ClusterRules? Of(IAddressable grain) =>
        ServicesOf(grain)?.GetService<ClusterRules>() is { Ready.IsCompleted: true } rules ? rules : null;

    /// <summary>Returns the services of the host; null if the grain is no reference, such as the mock of a test.</summary>
    public static IServiceProvider? ServicesOf(IAddressable grain) =>
        grain is GrainReference reference ? CodecsOf(reference).Services : null;

    /// <summary>Returns a clock of the host, by one of the <see cref="TimeProviderNames"/>.</summary>
    public static TimeProvider ClockOf(IAddressable grain, string name) =>
        ServicesOf(grain)?.GetKeyedService<TimeProvider>(name) ?? TimeProvider.System;

    // This protected property, which generated proxies use, is a reference's only way to the services of its host.
    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_CodecProvider")]
    private static extern CodecProvider CodecsOf(GrainReference reference);
}
