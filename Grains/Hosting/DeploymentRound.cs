using Throttle.Client;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Membership;
using Throttle.Grains.Rules;

namespace Throttle.Grains.Hosting;

/// <summary>Asks all hosts for their declarations, and edits the cluster's rules to match. Rounds must not overlap.</summary>
/// <remarks>Every declaring silo runs rounds. They agree on the result, and the version of the rules lets only one of them store it.</remarks>
internal sealed class DeploymentRound(
    SiloContext context, DeclaredRules declared, SiloAgents agents, HostMembership hosts, ClusterFormat format, ILocalSiloDetails self)
{
    private const string Restored = "A running silo declares a rule that was missing.";

    // The merged declarations after the last complete round.
    private string? _settled;

    /// <summary>Whether the last complete round has left rules in force that differ from the declared ones.</summary>
    public bool AreRulesEdited { get; private set; }

    /// <summary>The latest version of the rules that a round has read or stored.</summary>
    public long Version { get; private set; }

    /// <returns>Whether the rules follow all declarations. If not, another round is due.</returns>
    /// <exception cref="RuleVersionConflictException">Another edit came first.</exception>
    public async Task<bool> RunAsync(DeploymentCause cause, CancellationToken cancellationToken)
    {
        var known = context.Rules.Current.Version;
        var current = await context.Grains.GetRuleGrain().GetAsync(cancellationToken).ConfigureAwait(false);
        Version = current.Version;
        if (current.Version < known)
        {
            // The store has lost the rules, and the silos are about to offer theirs.
            return false;
        }

        if (cause == DeploymentCause.Edit && _settled is not null && current.Declared == _settled)
        {
            return true;
        }

        var inForce = Array.ConvertAll(current.Rules, rule => rule.ToRule());
        if (format.HasSiloWithout(ClusterFormat.DeclaredRules))
        {
            await AddBesideOldSilosAsync(cause, current.Version, inForce, cancellationToken).ConfigureAwait(false);
            return false;
        }

        // After the rules were read, so that the silo that has made the last edit is among the hosts.
        await hosts.Refresh(cancellationToken: cancellationToken).ConfigureAwait(false);
        var (running, areAllKnown) = await AskHostsAsync(cancellationToken).ConfigureAwait(false);
        var merge = new RunningDeclarations(current.Declarations ?? [], running);
        await FollowAsync(cause, current, inForce, merge, areAllKnown, cancellationToken).ConfigureAwait(false);
        _settled = areAllKnown ? merge.Merged.Id : null;
        return areAllKnown;
    }

    private async Task FollowAsync(
        DeploymentCause cause, RuleSetWire current, Rule[] inForce, RunningDeclarations merge, bool areAllKnown, CancellationToken token)
    {
        var undoesEdits = cause == DeploymentCause.Source && context.Options.UndoesEditsAtStart && merge.Winner.Id == declared.Own.Id;

        // A silent host may declare any rule, and may have the newest declaration.
        var replaces = areAllKnown && (merge.Merged.Id != current.Declared || undoesEdits);
        var rules = replaces ? merge.Merged.Rules : RunningDeclarations.Complete(inForce, merge.Merged.Rules);
        var next = current with { Rules = [.. rules.Select(RuleWire.From)] };
        if (areAllKnown)
        {
            next = next with { Declarations = merge.Seen, Declared = merge.Merged.Id };
        }

        AreRulesEdited = areAllKnown && !rules.SequenceEqual(merge.Merged.Rules);
        var isNewDeclaration = areAllKnown && merge.HasNew;
        if (isNewDeclaration || next.Declared != current.Declared || !rules.SequenceEqual(inForce))
        {
            await StoreAsync(next, replaces || isNewDeclaration ? null : Restored, token).ConfigureAwait(false);
        }
    }

    /// <summary>An older silo does not tell what it declares, so no rule is removed until it has left.</summary>
    private async Task AddBesideOldSilosAsync(DeploymentCause cause, long version, Rule[] inForce, CancellationToken cancellationToken)
    {
        var own = declared.Own.Rules;
        var rules = cause == DeploymentCause.Source
            ? RunningDeclarations.Complete(own, inForce)
            : RunningDeclarations.Complete(inForce, own);
        if (!rules.SequenceEqual(inForce))
        {
            await context.Rules.ReplaceAsync(rules, version, RuleGrain.DeploymentNote, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <returns>The declarations, that of the oldest silo first, and whether every host has answered.</returns>
    private async Task<(List<Declaration> Running, bool AreAllKnown)> AskHostsAsync(CancellationToken cancellationToken)
    {
        var own = declared.Own;
        var others = Array.FindAll(agents.ActiveSilos, silo => !silo.Equals(self.SiloAddress));
        var answers = await agents.AskAsync(others, agent => agent.GetDeclarationAsync(own.Id), cancellationToken).ConfigureAwait(false);
        List<(SiloAddress Silo, Declaration Declared)> running = [(self.SiloAddress, own)];
        foreach (var (silo, answer) in others.Zip(answers))
        {
            if (answer is { Id: { } id })
            {
                running.Add((silo, answer.Rules is { } rules ? new(id, Array.ConvertAll(rules, rule => rule.ToRule())) : own));
            }
        }

        return ([.. running.OrderBy(one => one.Silo).Select(one => one.Declared)], !answers.Contains(null));
    }

    private async Task StoreAsync(RuleSetWire next, string? comment, CancellationToken cancellationToken)
    {
        var grain = context.Grains.GetRuleGrain().AsReference<IDeploymentGrain>();
        var reply = await grain.DeployAsync(next, comment, cancellationToken).ConfigureAwait(false);
        if (reply.IsConflict)
        {
            throw new RuleVersionConflictException(next.Version, reply.Rules.Version);
        }

        Version = reply.Rules.Version;
    }
}
