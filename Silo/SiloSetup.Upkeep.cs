using Microsoft.Extensions.DependencyInjection;
using Throttle.Grains;
using Throttle.Grains.Storage;
using Throttle.Grains.Upkeep;
using Throttle.Server.Hosting;
using Throttle.Silo.Backups;

namespace Throttle.Silo;

/// <content>Expiry, lists, erasure and the checks for damage.</content>
internal sealed partial class SiloSetup
{
    partial void AddUpkeep(ISiloBuilder silo, EngineContext context)
    {
        silo.Services.AddUpkeep();

        // The check runs before the silo watches its store, so it bypasses the circuit breaker.
        var records = silo.Services.Any(service => service.ServiceType == typeof(IRecords)) ? (IRecords?)store ?? data?.Records : null;
        silo.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(provider =>
            new StartCheck(records, provider.GetRequiredService<RecordCodec>(), member.JoinTimeout, hasRuleFile: context.RuleFile is not null));
        if (data is not null)
        {
            silo.Services.AddSingleton<IHealthWarning>(data);
            silo.AddStartupTask(
                (_, _) =>
                {
                    data.ReportRules();
                    return Task.CompletedTask;
                },
                ServiceLifecycleStage.Active + 1);
        }
    }
}
