using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using Orleans.Placement;
using Orleans.Storage;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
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
internal sealed partial class WorkIndexGrain(IGrainContext grainContext, SiloContext context) : IGrainBase, IWorkIndexGrain
{
    private const int AtOnce = 32;
    private readonly RecordStore<WorkIndexRecord> _record = new(
        context.Storage, "work-index", grainContext.GrainId, (record, attempted) => record?.Stamp == attempted?.Stamp);

    private readonly HashSet<string> _queues = new(StringComparer.Ordinal);

    // The removed queues that the record may still list.
    private readonly HashSet<string> _removed = new(StringComparer.Ordinal);
    private TaskCompletionSource? _next;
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

    public Task<bool> WakeAsync() => _waking is { IsCompleted: false } waking ? waking : _waking = WakeAllAsync();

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

    private async Task<bool> WakeAllAsync()
    {
        var rules = context.Rules.Current;
        var areAwake = true;
        foreach (var some in _queues.Where(queue => IsQueue(rules, queue)).ToArray().Chunk(AtOnce))
        {
            areAwake &= (await Task.WhenAll(some.Select(WakeAsync))).All(isAwake => isAwake);
        }

        return areAwake;
    }

    private async Task<bool> WakeAsync(string queue)
    {
        try
        {
            await QueueCall.WakeAsync(context, queue, context.Draining);
            return true;
        }
        catch (Exception e)
        {
            LogAsleep(context.Log, e, queue);
            return false;
        }
    }

    /// <summary>Whether a queue has a rule. The index keeps queues without one, in case their rule comes back.</summary>
    private static bool IsQueue(RuleSet rules, string queue) =>
        rules.IndexOfBuckets(BucketGrainKey.Parse(queue).RuleId) is >= 0 and var index && rules.Rules[index].Limit is QueueSpec;

    [LoggerMessage(30, LogLevel.Debug, "The index could not wake the queue {Queue}")]
    private static partial void LogAsleep(ILogger log, Exception reason, string queue);
}
