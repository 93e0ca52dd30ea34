using Orleans.Concurrency;
using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Buckets;

/// <inheritdoc cref="ISearchTurnGrain"/>
[GrainType("throttle-search-turns")]
[Reentrant]
internal sealed class SearchTurnGrain(IGrainContext grainContext, SiloContext context) : IGrainBase, ISearchTurnGrain
{
    private readonly TurnLines _lines = new(context.RealTime);

    public IGrainContext GrainContext => grainContext;

    public async Task<bool> EnterAsync(long line, Guid turn)
    {
        var comes = _lines.EnterAsync(line, turn);
        await comes.WaitAsync(ISearchTurnGrain.LongestCall, context.RealTime, CancellationToken.None)
            .ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
        return comes.IsCompleted;
    }

    public Task KeepAsync(Guid turn, TimeSpan duration)
    {
        _lines.Keep(turn, duration);
        return Task.CompletedTask;
    }

    public Task LeaveAsync(Guid turn)
    {
        _lines.Leave(turn);
        return Task.CompletedTask;
    }
}
