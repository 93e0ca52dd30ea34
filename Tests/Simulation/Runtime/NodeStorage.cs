using Orleans.Storage;

namespace Throttle.Tests.Simulation.Runtime;

/// <summary>The way of one silo to the storage. An operation that has arrived takes effect, even if the silo has crashed meanwhile.</summary>
internal sealed class NodeStorage(Silo silo) : IGrainStorage
{
    private const long Millisecond = TimeSpan.TicksPerMillisecond;
    private const long ConnectionTimeout = 5000 * Millisecond;

    private Disk Disk => silo.Cluster.Disk;

    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) => DoAsync($"read {grainId.Key}", mayFail: !Disk.SparesReads, () =>
    {
        var isThere = Disk.Records.TryGetValue((stateName, grainId), out var record);
        return () => (grainState.State, grainState.ETag, grainState.RecordExists) =
            (isThere ? Wire.Read<T>(record.Bytes) : Activator.CreateInstance<T>(), isThere ? record.Etag : null, isThere);
    });

    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        var (bytes, known) = (Wire.Write(grainState.State), grainState.ETag);
        return DoAsync($"write {grainId.Key}", mayFail: true, () =>
        {
            Check((stateName, grainId), known);
            var etag = $"{silo.Cluster.NextNumber()}";
            Disk.Records[(stateName, grainId)] = (bytes, etag);
            return () => (grainState.ETag, grainState.RecordExists) = (etag, true);
        });
    }

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        var known = grainState.ETag;
        return DoAsync($"clear {grainId.Key}", mayFail: true, () =>
        {
            Check((stateName, grainId), known);
            Disk.Records.Remove((stateName, grainId));
            return () => (grainState.State, grainState.ETag, grainState.RecordExists) = (Activator.CreateInstance<T>(), null, false);
        });
    }

    private void Check((string, GrainId Grain) place, string? known)
    {
        var stored = Disk.Records.TryGetValue(place, out var record) ? record.Etag : null;
        if (!string.Equals(stored, known, StringComparison.Ordinal))
        {
            Disk.Conflicts.Add(place.Grain);
            throw new InconsistentStateException("The record has another version.", stored, known);
        }
    }

    private Task DoAsync(string what, bool mayFail, Func<Action> apply)
    {
        var answer = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var (timeline, fate, name) = (silo.Cluster.Timeline, silo.Cluster.Timeline.Fate, $"{silo}: {what}");
        if (!silo.IsAlive)
        {
            return answer.Task;
        }

        var isSlow = fate.Happens(name, Disk.SlowPerMille);
        var longest = isSlow ? 8000 * Millisecond : 2 * Millisecond;
        var delay = silo.Cluster.HasLatency ? fate.Between(name, Millisecond / 10, longest) : 0;
        if (!silo.Cluster.Network.ReachesStorage(silo))
        {
            Disk.TimeOuts.Add(timeline.Now + ConnectionTimeout);
            silo.After(ConnectionTimeout, $"storage cannot be reached: {what}", () => answer.SetException(new IOException("The storage cannot be reached.")));
            return answer.Task;
        }

        timeline.Add(timeline.Now + (delay / 2), $"storage: {name}", () =>
        {
            Exception? error = mayFail && fate.Happens(name, Disk.FailPerMille) ? new IOException("The storage has failed.") : null;
            Action? done = null;
            try
            {
                done = error is null ? apply() : null;
            }
            catch (InconsistentStateException e)
            {
                error = e;
            }

            error = mayFail && fate.Happens(name, Disk.SilentPerMille) ? new IOException("The connection to the storage was lost.") : error;
            silo.After(delay - (delay / 2), $"storage {(error is null ? "has done" : $"fails with {error.GetType().Name}")}: {what}", () => End(answer, done, error));
        });
        return answer.Task;
    }

    private static void End(TaskCompletionSource answer, Action? done, Exception? error)
    {
        if (error is null)
        {
            done!();
            answer.SetResult();
        }
        else
        {
            answer.SetException(error);
        }
    }
}
