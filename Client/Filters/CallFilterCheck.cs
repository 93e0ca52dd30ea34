using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Throttle.Core;
using Throttle.Hosting.Checks;

[assembly: StartCheck(typeof(Throttle.Client.Filters.CallFilterCheck))]

namespace Throttle.Client.Filters;

/// <summary>Warns of a <see cref="ThrottleAttribute"/> that nothing enforces. The filter is not added by default, because it slows every grain call.</summary>
internal sealed partial class CallFilterCheck(IServiceProvider services) : IStartCheck
{
    public void Run()
    {
        if (services.GetService<ILogger<CallFilterCheck>>() is not { } log)
        {
            return;
        }

        var isSilo = services.GetService<ILocalSiloDetails>() is not null;
        var grains = isSilo ? services.GetRequiredService<IOptions<GrainTypeOptions>>().Value.Classes : [];
        var own = grains.Where(grain => grain.Assembly.GetName().Name?.Split('.') is not (["Orleans", ..] or ["Throttle", "Grains"])).ToArray();
        var application = services.GetService<IHostEnvironment>()?.ApplicationName;
        var reach = new AttributeReach(own);
        var uses = AttributeUses.Find(typeof(ThrottleAttribute), application, own.Concat(own.SelectMany(grain => grain.GetInterfaces())))
            .ToLookup(reach.FixOf);
        foreach (var (member, fix) in uses.Where(faulty => faulty.Key is not null).SelectMany(faulty => faulty, (faulty, member) => (member, faulty.Key!)))
        {
            LogIgnored(log, AttributeUses.NameOf(member), fix);
        }

        foreach (var member in uses[null])
        {
            foreach (var (handlers, fix) in reach.GapsOf(member))
            {
                LogGap(log, AttributeUses.NameOf(member), handlers, fix);
            }
        }

        if (uses[null].FirstOrDefault(member => own.Any(AttributeReach.TypeOf(member).IsAssignableFrom)) is { } limited
            && !services.GetServices<IIncomingGrainCallFilter>().OfType<ThrottleCallFilter>().Any())
        {
            LogIgnored(log, AttributeUses.NameOf(limited), "Call AddThrottleCallFilter() on the silo");
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "[Throttle] on {Method} limits nothing. {Fix}")]
    private static partial void LogIgnored(ILogger log, string method, string fix);

    [LoggerMessage(2, LogLevel.Warning, "[Throttle] on {Grain} limits nothing in {Handlers}. {Fix}")]
    private static partial void LogGap(ILogger log, string grain, string handlers, string fix);
}
