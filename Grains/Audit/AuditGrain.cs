using Orleans.Concurrency;
using Orleans.Storage;
using Throttle.Core.Audit;
using Throttle.Core.Failures;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Audit;

/// <summary>Keeps the cluster's audit log.</summary>
/// <remarks>Reentrant, so that one write can store the entries of many callers.</remarks>
[Reentrant]
[GrainType("throttle-audit")]
internal sealed class AuditGrain : IGrainBase, IAuditGrain, IIdempotentAuditGrain, IErasableGrain, IDisposable
{
    private const int RecordSize = 100;
    private readonly SiloContext _context;
    private readonly StoredLog<AuditRecord, AuditEntryWire> _log;
    private Task<RecordedChanges>? _changes;

    public AuditGrain(IGrainContext grainContext, SiloContext context)
    {
        (GrainContext, _context) = (grainContext, context);
        _log = new(context.Storage, grainContext.GrainId, "audit", RecordSize, (IAuditLog.MaxEntries / RecordSize) + 1);
    }

    public IGrainContext GrainContext { get; }

    public async ValueTask AddAsync(AuditEntryWire entry, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(entry);
        _log.Add(entry);
        _changes = entry.Identity == Guid.Empty ? _changes : null;
        try
        {
            await _log.SaveAsync();
        }
        catch (Exception e)
        {
            throw FailureOf(e);
        }
    }

    public async ValueTask<bool> AddOnceAsync(AuditEntryWire entry, bool isRepeat)
    {
        try
        {
            _changes = _changes is null or { IsFaulted: true } or { IsCanceled: true } ? LoadAsync() : _changes;
            var isNew = (await _changes).TryAdd(entry.ToEntry(), isRepeat);
            if (isNew)
            {
                _log.Add(entry);
            }

            // A known entry may still wait for its write.
            await _log.SaveAsync();
            return isNew;
        }
        catch (Exception e)
        {
            throw FailureOf(e);
        }
    }

    public async ValueTask<AuditPageWire> ListAsync(long? before, int limit, CancellationToken cancellationToken = default)
    {
        var (entries, next) = await _log.ReadAsync(before, Math.Clamp(limit, 1, IAuditLog.MaxPage));
        return new([.. entries], next);
    }

    public async Task EraseAsync(string value, string? attribute, string[][]? formerKeys)
    {
        var customer = new CustomerKeys(_context.Rules.Current, value, attribute, new(formerKeys));
        try
        {
            await _log.RewriteAsync(entry => AuditEntryWire.From(entry.ToEntry().Without(customer)));
            _changes = null;
        }
        catch (Exception e)
        {
            throw FailureOf(e);
        }
    }

    public void Dispose() => _log.Dispose();

    private async Task<RecordedChanges> LoadAsync()
    {
        await _log.SaveAsync();
        var (entries, _) = await _log.ReadAsync(null, IAuditLog.MaxEntries);
        var changes = new RecordedChanges();
        entries.Reverse();
        entries.ForEach(entry => changes.Add(entry.ToEntry()));
        return changes;
    }

    private InvalidOperationException FailureOf(Exception e)
    {
        if (e is InconsistentStateException)
        {
            this.DeactivateOnIdle();
        }

        return new(_context.Failures.Tell(FailureReason.Storage, IAuditGrain.Key, e).ToString());
    }
}
