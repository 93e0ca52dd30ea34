using Throttle.Client.Rules;
using Throttle.Core.Engine;
using Throttle.Core.Local;
using Throttle.Core.Rules;

namespace Throttle.Client;

/// <summary>The parts of a private silo that belong to its application, which also answers while there is no silo.</summary>
/// <param name="Application">The application's services, with its processors.</param>
/// <param name="Counts">The counts of rules whose buckets cannot be asked.</param>
/// <param name="Overrides">The overrides in force.</param>
/// <param name="Instruments">The metrics. The silo disposes of them.</param>
/// <param name="EarlierRules">The rules of the silo that this one replaces; null for the first silo.</param>
internal sealed record ReplicaState(
    IServiceProvider Application, LocalCounts Counts, KeyOverrides Overrides, ThrottleInstruments Instruments, ClusterRules? EarlierRules);
