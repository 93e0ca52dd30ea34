using Microsoft.Extensions.Logging;

namespace Throttle.Grains.Rules;

/// <content>Writes rules and overrides back to a store that has lost them.</content>
internal sealed partial class RuleGrain : ILifecycleParticipant<IGrainLifecycle>
{
    public void Participate(IGrainLifecycle lifecycle)
    {
        Func<Task>? writeBack = null;
        lifecycle.Subscribe(
            nameof(WriteBackAsync),
            GrainLifecycleStage.Last,
            _ =>
            {
                var scheduler = TaskScheduler.Current;
                context.Storage.WritingBack += writeBack = () => Task.Factory.StartNew(WriteBackAsync, CancellationToken.None, TaskCreationOptions.None, scheduler).Unwrap();
                return Task.CompletedTask;
            },
            _ =>
            {
                context.Storage.WritingBack -= writeBack;
                return Task.CompletedTask;
            });
    }

    private async Task WriteBackAsync()
    {
        await _editing.WaitAsync(CancellationToken.None);
        try
        {
            var areRulesLost = await WriteRulesBackAsync();
            if (await _overrides.WriteBackAsync() || areRulesLost)
            {
                // A new activation reads the new tags, and the part of the history that is left.
                LogWrittenBack(log, _current.Version);
                this.DeactivateOnIdle();
                WakeWatchers();
            }
        }
        finally
        {
            _editing.Release();
        }
    }

    private async Task<bool> WriteRulesBackAsync()
    {
        var found = new GrainState<RulesRecord>(new());
        await context.Storage.ReadStateAsync("rules", grainContext.GrainId, found);
        if (_current.Version == 0 || found.ETag == stored.Etag || found.State?.Rules?.Version > _current.Version)
        {
            return false;
        }

        // The same version with another tag is the rule file of a silo that has found the store empty.
        found.State = stored.State;
        await context.Storage.WriteStateAsync("rules", grainContext.GrainId, found);
        return true;
    }

    [LoggerMessage(10, LogLevel.Warning, "Storage had lost rules or overrides. Version {Version} of the rules and all overrides are stored again")]
    private static partial void LogWrittenBack(ILogger log, long version);
}
