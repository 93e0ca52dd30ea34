using Throttle.Grains.Membership;
using Throttle.Grains.Ownership;

namespace Throttle.Grains.Shards;

/// <summary>
/// Holds the end of a silo's start back until the shards of the last stop are open. Otherwise their first callers would wait for that
/// work, and in a burst they would time out.
/// </summary>
/// <remarks>They open on the silo that has restored them, which is fastest. The <see cref="Rebalancer"/> brings them home later.</remarks>
internal sealed class RestoredShards(
    SiloContext silo, SiloMemory memory, OwnedBuckets owned, ShardOpener opener, ShardSurvey survey, SiloAgents agents)
{
    private const int ShardsOfStep = 64;

    // A silent host holds up every opening, but must not hold up the start.
    private static readonly TimeSpan LongestStandstill = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LongestStep = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    public async Task OpenAsync(CancellationToken cancellationToken)
    {
        if (memory.Restored.IsCompleted)
        {
            await RepeatAsync(() => OpenStepAsync(cancellationToken), cancellationToken).ConfigureAwait(false);
            await RepeatAsync(() => WaitForOthersAsync(cancellationToken), cancellationToken).ConfigureAwait(false);
        }
    }

    private static Task WaitForOpeningAsync(Shard shard)
    {
        var changed = shard.Changed;
        return shard is { State: ShardState.Closed, Claim: not null } ? changed : Task.CompletedTask;
    }

    /// <summary>Repeats a step, which returns the number of shards that are left, for as long as these may become fewer.</summary>
    private async Task RepeatAsync(Func<Task<int>> step, CancellationToken cancellationToken)
    {
        var fewest = int.MaxValue;
        var progressAt = silo.RealTime.GetTimestamp();
        while (fewest > 0 && silo.RealTime.GetElapsedTime(progressAt) < LongestStandstill && !cancellationToken.IsCancellationRequested)
        {
            var left = await step().ConfigureAwait(false);
            if (left < fewest)
            {
                fewest = left;
                progressAt = silo.RealTime.GetTimestamp();
                continue;
            }

            await PauseAsync(cancellationToken).ConfigureAwait(false);
            if (await IsAnyRestoringAsync(cancellationToken).ConfigureAwait(false))
            {
                progressAt = silo.RealTime.GetTimestamp();
            }
        }
    }

    /// <summary>A host that has started later consents to no opening while it still reads the snapshots.</summary>
    private async Task<bool> IsAnyRestoringAsync(CancellationToken cancellationToken)
    {
        var asking = agents.AskAsync<LossReport>(agents.ActiveSilos, agent => agent.GetLossesAsync()!, cancellationToken);
        var reports = await asking.ConfigureAwait(false);
        return Array.Exists(reports, report => report?.Phase == MemoryPhase.Restoring);
    }

    private async Task<int> OpenStepAsync(CancellationToken cancellationToken)
    {
        var closed = owned.Shards.All.Where(shard => shard is { State: ShardState.Closed, HasBuckets: true });
        Shard[] step = [.. closed.Take(ShardsOfStep)];
        if (step.Length == 0 || !opener.TryBegin(step))
        {
            return 0;
        }

        var opening = Task.WhenAll(step.Select(WaitForOpeningAsync));
        await opening.WaitAsync(LongestStep, silo.RealTime, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return closed.Count();
    }

    private async Task<int> WaitForOthersAsync(CancellationToken cancellationToken)
    {
        var answers = await Task.WhenAll(survey.Begin()).ConfigureAwait(false);
        var lists = answers.Select(answer => answer.Shards).OfType<ShardList>();
        var closed = lists.Sum(list => list.Held.Count(shard => !list.Serves(shard)));
        if (closed > 0)
        {
            await PauseAsync(cancellationToken).ConfigureAwait(false);
        }

        return closed;
    }

    private async Task PauseAsync(CancellationToken cancellationToken) =>
        await Task.Delay(Pause, silo.RealTime, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
