using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Throttle.Client;
using Throttle.Grains.Stores;

namespace Throttle.Grains.MemberTables;

/// <summary>Writes a silo's heartbeats, and has members and rules checked for lost writes.</summary>
internal sealed class MemberWatch(
    IMembershipTable table,
    ILocalSiloDetails self,
    SiloContext context,
    IOptions<MembershipTiming> timing,
    ILogger<MemberWatch> log,
    StoreCircuit? circuit = null,
    BucketWriteBack? buckets = null) : IDisposable
{
    private const int SecondsBetweenChecks = 30;
    private readonly BackgroundLoops _loops = new(context.RealTime, log);
    private long _seconds;
    private int? _checkedVersion;
    private int? _seenVersion;

    public Task StopAsync() => _loops.CancelAsync();

    public void Dispose() => _loops.Dispose();

    /// <summary>Lets the silo report its heartbeats. Call it before the silo answers others.</summary>
    public void CountHeartbeats() => circuit?.Heartbeats = 0;

    public void Start()
    {
        if (table is RestoringMembershipTable)
        {
            _loops.Repeat("The check for lost writes", () => TimeSpan.FromSeconds(1), CheckAsync);
            _loops.Repeat("The heartbeat in the store", () => timing.Value.SignInterval, TryGiveSignAsync);
        }
    }

    /// <summary>See <see cref="RollCall"/>. A sign is also a write, which an old primary refuses even while no bucket writes.</summary>
    public async Task<bool> TryGiveSignAsync()
    {
        var sign = new MembershipEntry { SiloAddress = self.SiloAddress, IAmAliveTime = context.RealTime.GetUtcNow().UtcDateTime };
        var writing = table.UpdateIAmAliveAsync(sign, _loops.Stopping);
        await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (writing.IsCompletedSuccessfully)
        {
            circuit?.Heartbeats += 1;
        }

        return writing.IsCompletedSuccessfully;
    }

    /// <summary>Reading the table repairs it. The rules are checked after a repair by any silo, after an outage, and now and then for a quick failover.</summary>
    private async Task CheckAsync()
    {
        var isDue = _seconds % SecondsBetweenChecks == 0;
        _seconds++;
        try
        {
            var members = await table.ReadAllAsync(_loops.Stopping).ConfigureAwait(false);
            var version = members.Version.Version;

            // A repair skips a version.
            if (version - _seenVersion > 1)
            {
                buckets?.Request();
            }

            _seenVersion = version;
            var isMember = members.TryGet(self.SiloAddress)?.Item1.Status == SiloStatus.Active;
            if (isMember && (isDue || version != _checkedVersion))
            {
                var writing = context.Storage.WriteBackAsync();
                await writing.WaitAsync(TimeSpan.FromSeconds(SecondsBetweenChecks), context.RealTime, _loops.Stopping).ConfigureAwait(false);
                _checkedVersion = version;
            }
        }
        catch (Exception)
        {
            _checkedVersion = null;
        }
    }
}
