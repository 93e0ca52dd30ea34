using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Throttle.Core;

namespace Throttle.Client.Filters;

/// <summary>Warns of a <see cref="ThrottleAttribute"/> that nothing enforces. The filter is not added by default, because it slows every grain call.</summary>
/// <remarks>Other packages register this class by its name.</remarks>
internal sealed partial class CallFilterCheck(IServiceProvider services) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken)
    {
        if (services.GetService<ILogger<CallFilterCheck>>() is not { } log)
        {
            return Task.CompletedTask;
        }

        var isSilo = services.GetService<ILocalSiloDetails>() is not null;
        var grains = isSilo ? services.GetRequiredService<IOptions<GrainTypeOptions>>().Value.Classes : [];
        var own = grains.Where(grain => grain.Assembly.GetName().Name?.Split('.') is not (["Orleans", ..] or ["Throttle", "Grains"])).ToArray();
        var application = services.GetService<IHostEnvironment>()?.ApplicationName;
        var uses = AttributeUses.Find(typeof(ThrottleAttribute), application, own.Concat(own.SelectMany(grain => grain.GetInterfaces())))
            .ToLookup(member => FixOf(member, own));
        foreach (var (member, fix) in uses.Where(faulty => faulty.Key is not null).SelectMany(faulty => faulty, (faulty, member) => (member, faulty.Key!)))
        {
            LogIgnored(log, AttributeUses.NameOf(member), fix);
        }

        if (uses[null].FirstOrDefault(member => own.Any(TypeOf(member).IsAssignableFrom)) is { } limited
            && !services.GetServices<IIncomingGrainCallFilter>().OfType<ThrottleCallFilter>().Any())
        {
            LogIgnored(log, AttributeUses.NameOf(limited), "Call AddThrottleCallFilter() on the silo");
        }

        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private static Type TypeOf(MemberInfo member) => member as Type ?? member.DeclaringType!;

    /// <summary>Tells what to do about an attribute in a place that no grain call reaches; null if calls reach it.</summary>
    private static string? FixOf(MemberInfo member, Type[] grains)
    {
        // Grains may inherit from a type that is no grain itself. A host without grains cannot tell that of an interface.
        var type = TypeOf(member);
        if (!typeof(IAddressable).IsAssignableFrom(type) && !grains.Any(type.IsAssignableFrom) && !(type.IsInterface && grains.Length == 0))
        {
            return "It is the attribute for grains; endpoints and hubs need Throttle.AspNetCore.Requests.ThrottleAttribute, and other code must ask IThrottle";
        }

        var contracts = grains.Where(type.IsAssignableFrom).Append(type).SelectMany(grain => grain.GetInterfaces());
        return member is MethodInfo && !type.IsAbstract
            && !contracts.SelectMany(contract => contract.GetMethods()).Any(method => method.Name == member.Name.Split('.')[^1])
            ? "Only calls of a grain interface are limited; move it to one of their methods"
            : null;
    }

    [LoggerMessage(1, LogLevel.Warning, "[Throttle] on {Method} limits nothing. {Fix}")]
    private static partial void LogIgnored(ILogger log, string method, string fix);
}
