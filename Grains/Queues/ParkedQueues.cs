using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Orleans.Runtime.Placement;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Queues;

/// <summary>Keeps the memory of a queue between two activations on this silo. Safe for concurrent use.</summary>
/// <remarks>
/// Orleans ends activations to free memory or to rebalance, and drops the state of a migration whose placement chooses the same silo. That
/// placement also brings the queue's next activation here.
/// </remarks>
internal sealed partial class ParkedQueues(SiloContext silo, ILocalSiloDetails self)
{
    private const int MostWakes = 5;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    private readonly ConcurrentDictionary<GrainId, Parked> _queues = [];

    /// <summary>Keeps a queue until it is taken, and activates it again when its activation has ended.</summary>
    public void Add(GrainId grain, Parked queue, Task ended)
    {
        _queues[grain] = queue;
        using (ExecutionContext.SuppressFlow())
        {
            Task.Run(() => ResumeAsync(grain, queue, ended), CancellationToken.None).Ignore();
        }
    }

    /// <summary>Removes a queue; null if it is not here.</summary>
    public Parked? Take(GrainId grain) => _queues.TryRemove(grain, out var queue) ? queue : null;

    private async Task ResumeAsync(GrainId grain, Parked queue, Task ended)
    {
        await ended.ConfigureAwait(false);
        var key = grain.Key.ToString()!;
        RequestContext.Set(IPlacementDirector.PlacementHintKey, self.SiloAddress);
        for (var attempt = 0; attempt < MostWakes && _queues.GetValueOrDefault(grain) == queue; attempt++)
        {
            await Task.Delay(attempt * Pause, silo.RealTime, CancellationToken.None).ConfigureAwait(false);
            Task waking = QueueCall.WakeAsync(silo, key, CancellationToken.None);
            await waking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        if (_queues.TryRemove(KeyValuePair.Create(grain, queue)) && queue.Work is { } work)
        {
            await PassOnAsync(grain, work).ConfigureAwait(false);
        }
    }

    /// <summary>Passes the work on to an activation on another silo, which a join or a stop in the same moment has caused.</summary>
    private async Task PassOnAsync(GrainId grain, WorkRecord work)
    {
        var owner = silo.Grains.GetGrain<IAdoptingGrain>(grain.Key.ToString()!);
        var lost = work.Items.Length + work.Failed.Length;
        try
        {
            var reply = await owner.AdoptAsync(work).ConfigureAwait(false);
            lost = reply.Outcome == WorkOutcome.Done ? 0 : lost;
        }
        finally
        {
            if (lost > 0)
            {
                LogLost(silo.Log, lost, grain);
            }
        }
    }

    [LoggerMessage(25, LogLevel.Error, "{Count} items of {Bucket} are lost: Orleans ended the queue while a silo joined or stopped")]
    private static partial void LogLost(ILogger log, int count, GrainId bucket);

    /// <summary>The parts of a queue that storage lacks.</summary>
    internal sealed record Parked(MovedBucket? Bucket, WorkRecord? Work);
}
