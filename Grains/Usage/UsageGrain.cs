using Microsoft.Extensions.Logging;
using Throttle.Core.Usage;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Usage;

/// <summary>
/// Adds up the counts of all nodes, and stores them from time to time. After a crash, the nodes report their counts again. Only counts of
/// nodes that have stopped since the last write are lost.
/// </summary>
[GrainType("throttle-usage")]
internal sealed partial class UsageGrain(
    IGrainContext grainContext,
    [PersistentState("usage", GrainStorage.StoreKey)] IPersistentState<UsageRecord> stored,
    SiloContext context,
    ILogger<UsageGrain> log) : IGrainBase, IUsageGrain
{
    private static readonly TimeSpan WriteInterval = TimeSpan.FromSeconds(30);

    // A new value for each activation. It tells nodes that counts which an earlier activation did not store are lost.
    private readonly Guid _epoch = Guid.NewGuid();
    private UsageLedger _ledger = null!;
    private bool _isChanged;

    public IGrainContext GrainContext => grainContext;

    private long Now => context.Clock.Now;

    public Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _ledger = stored.State.SinceTicks == 0 ? new(Now) : new(stored.State.ToSaved());
        this.RegisterGrainTimer(WriteAsync, new GrainTimerCreationOptions(WriteInterval, WriteInterval));
        return Task.CompletedTask;
    }

    public Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken) => WriteAsync(cancellationToken);

    public ValueTask<UsageReply> ReportAsync(
        string node, long incarnation, RuleUsageWire[] rules, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(node);
        ArgumentNullException.ThrowIfNull(rules);
        var after = _ledger.Report(new(node, incarnation), rules.Select(row => (row.Rule, row.Counts.ToCounts())), Now);
        _isChanged = true;
        return new(new UsageReply(_epoch, after));
    }

    public ValueTask<UsageWire> GetAsync(CancellationToken cancellationToken = default) => new(UsageWire.From(_ledger.Read(Now)));

    private async Task WriteAsync(CancellationToken cancellationToken)
    {
        // Orleans' memory storage consists of grains, which end with the last silo.
        var isStorageEnding = context.IsStorageInMemory && context.Draining.IsCancellationRequested && !context.HasOtherSilos;
        if (!_isChanged || isStorageEnding)
        {
            return;
        }

        _ledger.Tidy(rule => UsageReport.IsOf(rule, context.Rules.Current), Now);
        stored.State = UsageRecord.From(_ledger.Save());
        _isChanged = false;
        try
        {
            await stored.WriteStateAsync(cancellationToken);
        }
        catch (Exception e)
        {
            // Another activation may have written the record. A new activation reads it, and the nodes report all their counts again.
            LogUnstored(log, e);
            this.DeactivateOnIdle();
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "The usage could not be stored. Counts of nodes that have stopped since the last write may be lost")]
    private static partial void LogUnstored(ILogger log, Exception reason);
}
