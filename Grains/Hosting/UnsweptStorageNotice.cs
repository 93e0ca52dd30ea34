using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Hosting;

/// <summary>Says at the start that the silo's provider cannot list its records.</summary>
internal sealed partial class UnsweptStorageNotice(IServiceProvider services, SiloContext silo, ILogger<UnsweptStorageNotice> log)
{
    public void Log()
    {
        if (silo.Options.WarnsOfUnsweptStorage && services.GetService<IRecords>() is null)
        {
            var level = silo.IsStorageInMemory ? LogLevel.Information : LogLevel.Warning;
            var provider = GrainStorage.Of(services).GetType().Name;
            LogUnswept(log, level, provider);
        }
    }

    [LoggerMessage(EventId = 1, Message =
        "The storage 'throttle' ({Provider}) cannot be swept: ended records can stay after a restart, and lists and erasure can miss idle "
        + "keys. Call AddThrottleRedisStorage of the package Throttle.Persistence.Redis, or give a server --redis or --postgres")]
    private static partial void LogUnswept(ILogger log, LogLevel level, string provider);
}
