using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Throttle.Client;
using Throttle.Core.Rules;
using Throttle.Grains.Membership;

namespace Throttle.Grains.Hosting;

/// <summary>Runs a <see cref="DeploymentRound"/> at the start of a silo that declares rules, and whenever the result may change.</summary>
internal sealed partial class DeploymentWatch(
    SiloContext context, DeclaredRules declared, DeploymentRound round, HostMembership hosts, ILogger<DeploymentWatch> log)
{
    private const int MostConflicts = 10;

    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    private readonly Channel<DeploymentCause> _causes = Channel.CreateUnbounded<DeploymentCause>();
    private readonly BackgroundLoops _loops = new(context.RealTime, log, context.Draining);
    private bool _isFailing;

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        declared.Source!.Changed += OnSourceChanged;
        context.Rules.Changed += OnRulesChanged;
        var members = hosts.CurrentSnapshot.Version;
        await ApplyAsync(DeploymentCause.Source, cancellationToken).ConfigureAwait(false);
        await context.Rules.EnsureAsync(round.Version, cancellationToken).ConfigureAwait(false);
        if (round.AreRulesEdited)
        {
            LogEdited(log, context.Rules.Current.Version);
        }

        _loops.Run("The watch for declared rules", () => FollowAsync(_loops.Stopping));
        _loops.Run("The watch for silos that declare rules", () => FollowMembersAsync(members));
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        declared.Source!.Changed -= OnSourceChanged;
        context.Rules.Changed -= OnRulesChanged;
        await _loops.StopAsync().WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void OnSourceChanged(RuleSet set) => _causes.Writer.TryWrite(DeploymentCause.Source);

    private void OnRulesChanged(RuleSet set) => _causes.Writer.TryWrite(DeploymentCause.Edit);

    private async Task FollowMembersAsync(MembershipVersion seen)
    {
        // Orleans also publishes the members after each sign of life.
        await foreach (var members in hosts.MembershipUpdates.WithCancellation(_loops.Stopping).ConfigureAwait(false))
        {
            if (members.Version != seen)
            {
                seen = members.Version;
                _causes.Writer.TryWrite(DeploymentCause.Members);
            }
        }
    }

    private async Task FollowAsync(CancellationToken stopping)
    {
        while (true)
        {
            var cause = await _causes.Reader.ReadAsync(stopping).ConfigureAwait(false);
            while (_causes.Reader.TryRead(out var further))
            {
                cause = further > cause ? further : cause;
            }

            if (!await ApplyAsync(cause, stopping).ConfigureAwait(false))
            {
                await Task.Delay(RetryPause, context.RealTime, stopping).ConfigureAwait(false);
            }
        }
    }

    /// <returns>Whether the rules follow the declarations. If not, another round is queued.</returns>
    private async Task<bool> ApplyAsync(DeploymentCause cause, CancellationToken cancellationToken)
    {
        try
        {
            var isComplete = await RunAsync(cause, cancellationToken).ConfigureAwait(false);
            _isFailing = false;
            if (!isComplete)
            {
                _causes.Writer.TryWrite(DeploymentCause.Members);
            }

            return isComplete;
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            // An outage delays the rounds after each lost silo. Only this silo's own change is worth a warning.
            if (cause == DeploymentCause.Source && !_isFailing)
            {
                _isFailing = true;
                LogNotApplied(log, e, context.Rules.Current.Version);
            }

            _causes.Writer.TryWrite(cause);
            return false;
        }
    }

    private async Task<bool> RunAsync(DeploymentCause cause, CancellationToken cancellationToken)
    {
        for (var conflicts = 0; ; conflicts++)
        {
            try
            {
                return await round.RunAsync(cause, cancellationToken).ConfigureAwait(false);
            }
            catch (RuleVersionConflictException) when (conflicts < MostConflicts)
            {
                // Most likely, another silo has made the same edit.
            }
        }
    }

    [LoggerMessage(
        1,
        LogLevel.Warning,
        "The rules that this silo declares are not in force yet. The cluster keeps version {Version}, and the silo tries again")]
    private static partial void LogNotApplied(ILogger log, Exception reason, long version);

    [LoggerMessage(
        2,
        LogLevel.Warning,
        "The rules in force (version {Version}) were edited, and differ from the declared ones. "
            + "The edit lasts until a deployment changes the rules")]
    private static partial void LogEdited(ILogger log, long version);
}
