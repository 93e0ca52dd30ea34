using Microsoft.Extensions.Hosting;
using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Rules;

/// <summary>Holds work back while a server that runs alone does not follow its rule file.</summary>
/// <remarks>
/// Such a server applies the file late in each start, and writes edits to it until its silo drains. The gateway is
/// open for longer. An edit outside that time would miss the file, and the file would undo it.
/// </remarks>
internal sealed class RuleFileGate(SiloContext silo, IHostApplicationLifetime? host = null, IServerSteps? server = null)
{
    /// <summary>Completes when the file is in force; at once in a cluster.</summary>
    public async Task WaitAsync(CancellationToken cancellationToken)
    {
        if (silo.Options.IsAlone && host is not null)
        {
            var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            using var registration = host.ApplicationStarted.Register(started.SetResult);
            await started.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Runs a call of the rule grain. An Orleans client's edit waits for the start, and fails in the stop.</summary>
    public Task InvokeAsync(IIncomingGrainCallContext call) =>
        silo.Options.IsAlone && IsEditOfClient(call) ? EditAsync(call) : call.Invoke();

    private static bool IsEditOfClient(IIncomingGrainCallContext call)
    {
        if (call.MethodName != nameof(IRuleGrain.ReplaceAsync) || call.SourceId is not { } source || !source.IsClient())
        {
            return false;
        }

        // Orleans gives this prefix to callers in the silo's own process, such as the one that applies the file.
        return !source.Key.AsSpan().StartsWith("hosted-"u8);
    }

    private async Task EditAsync(IIncomingGrainCallContext call)
    {
        await WaitAsync(silo.Draining)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        if (silo.Draining.IsCancellationRequested)
        {
            throw new SiloUnavailableException("The server is stopping, so the rules were not changed.");
        }

        await call.Invoke();
        var isUnseen = call.Result is RuleEditReply reply && reply.Rules.Version > silo.Rules.Current.Version;
        if (isUnseen && silo.Draining.IsCancellationRequested)
        {
            throw new SiloUnavailableException("The server has stopped during the edit. Check the rules after its start.");
        }

        // After a crash, too, the file must not undo an edit that was answered.
        if (server is not null)
        {
            await server.FlushRuleFileAsync();
        }
    }
}
