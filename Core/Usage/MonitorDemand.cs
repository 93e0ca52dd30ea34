using Throttle.Core.Budgets;

namespace Throttle.Core.Usage;

/// <summary>A service by which the console asks the host's engine to remember recent decisions.</summary>
internal sealed class MonitorDemand
{
    /// <summary>The number of keys that a server remembers by default.</summary>
    public static readonly int DefaultKeys = MemoryBudget.FitCache(20_000, bytesEach: 300);

    /// <summary>Returns the number of keys that an engine should remember. A configured number above 0 wins.</summary>
    public static int KeysOf(IServiceProvider services, int configured) =>
        configured == 0 && services.GetService(typeof(MonitorDemand)) is not null ? DefaultKeys : configured;
}
