using Throttle.Core;

namespace Throttle.Tests.Cluster.Applications;

internal sealed class WorkerGrain(IThrottle throttle, GuardedWork work) : Grain, IWorkerGrain
{
    public async Task<bool> TryWorkAsync(string attribute)
    {
        await using var lease = await throttle.LeaseAsync([(attribute, this.GetPrimaryKeyString())]);
        return lease.IsAllowed && await work.RunAsync(this.GetPrimaryKeyString());
    }
}
