using Orleans.Concurrency;
using Orleans.Placement;
using Orleans.Storage;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Queues;

/// <inheritdoc cref="IWorkIndexGrain"/>
/// <remarks>
/// Reentrant: the next write covers all changes that arrive during a write. The index lists a queue before the queue acknowledges its first
/// work, and keeps it until the queue's grain ends. A busy queue therefore causes no writes here.
/// </remarks>
[Reentrant]
[HashBasedPlacement]
[GrainType("throttle-work-index")]
internal sealed class WorkIndexGrain(IGrainContext grainContext, SiloContext context) : IGrainBase, IWorkIndexGrain
{
    private readonly RecordStore<WorkIndexRecord> _record = new(
        context.Storage, "work-index", grainContext.GrainId, (record, attempted) => record?.Stamp == attempted?.Stamp);

    private readonly HashSet<string> _queues = new(StringComparer.Ordinal);

    // The removed queues that the record may still list.
    private readonly HashSet<string> _removed = new(StringComparer.Ordinal);
    private TaskCompletionSource? _next;
    private WakePass? _pass;
    private Task<bool>? _waking;
    private bool _isBusy;

    public IGrainContext GrainContext => grainContext;

    public async Task OnActivateAsync(CancellationToken cancellationToken) =>
        _queues.UnionWith((await _record.ReadAsync())?.Queues ?? []);

    public Task AddAsync(string queue)
    {
        if (_queues.Count >= WorkIndex.MostQueues && !_queues.Contains(queue))
        {
            throw new InvalidOperationException(
                $"This partition of the index already lists {_queues.Count} queues with work; the most is {WorkIndex.MostQueues}.");
        }

        // A queue that is listed already may not be in storage yet, or the store may have lost it.
        _queues.Add(queue);
        _removed.Remove(queue);
        return SaveAsync();
    }

    public Task RemoveAsync(string queue)
    {
        if (_queues.Remove(queue))
        {
            _removed.Add(queue);
        }

        return _removed.Contains(queue) ? SaveAsync() : Task.CompletedTask;
    }

    public Task<string[]> ListAsync(string rule, string? after) => Task.FromResult(
        DeadLetterGrain.FirstOf(_queues.Select(BucketGrainKey.Parse).Where(queue => queue.RuleId == rule).Select(queue => queue.Key), after));

    public Task<bool> WakeAsync() => _waking is { IsCompleted: false } waking ? waking : _waking = (_pass ??= new(context, _queues)).RunAsync();

    private Task SaveAsync()
    {
        var next = _next ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
        if (!_isBusy)
        {
            PumpAsync().Ignore();
        }

        return next.Task;
    }

    private async Task PumpAsync()
    {
        _isBusy = true;
        try
        {
            while (_next is { } next)
            {
                _next = null;
                try
                {
                    await StoreAsync();
                    next.SetResult();
                }
                catch (Exception e)
                {
                    next.SetException(e);
                }
            }
        }
        finally
        {
            _isBusy = false;
        }
    }

    private async Task StoreAsync()
    {
        try
        {
            await WriteAsync();
        }
        catch (InconsistentStateException)
        {
            // The store has lost writes, or another activation has written the record. An entry too many does no harm, so both lists count.
            _queues.UnionWith(((await _record.ReadAsync())?.Queues ?? []).Where(queue => !_removed.Contains(queue)));
            await WriteAsync();
        }
    }

    private async Task WriteAsync()
    {
        await _record.KnowAsync();
        var removed = _removed.ToArray();
        await (_queues.Count == 0 ? _record.ClearAsync() : _record.WriteAsync(new() { Queues = [.. _queues], Stamp = Guid.NewGuid() }));
        _removed.ExceptWith(removed);
    }
}
