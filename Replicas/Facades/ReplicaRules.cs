using Throttle.Core.Rules;
using Throttle.Grains.Rules;

namespace Throttle.Replicas;

/// <summary>The rules of a replica: those of its cluster, or the last known ones while it is alone. Safe for concurrent use.</summary>
/// <remarks>Before the first join, they are the declared rules, as version 0. Edits need the cluster.</remarks>
internal sealed class ReplicaRules : IRules
{
    private readonly Replica _replica;
    private readonly Lock _gate = new();
    private volatile IRules? _cluster;
    private volatile RuleSet _alone;
    private RuleSet _announced;

    public ReplicaRules(IRules declared, Replica replica)
    {
        Declared = declared;
        _replica = replica;
        _alone = new RuleSet(declared.Current.Rules).ForReplica();
        _announced = _alone;
        declared.Changed += OnDeclared;
    }

    public event Action<RuleSet>? Changed;

    /// <summary>The rules of the application's code, configuration or file.</summary>
    public IRules Declared { get; }

    public RuleSet Current => _cluster?.Current ?? _alone;

    public KeyOverrides Overrides { get; } = new();

    public ValueTask<RuleSet> ReplaceAsync(
        IReadOnlyList<Rule> rules, long? expectedVersion = null, EditNote? note = null, CancellationToken cancellationToken = default) =>
        _replica.AskAsync((IRules cluster) => cluster.ReplaceAsync(rules, expectedVersion, note, cancellationToken), cancellationToken);

    public ValueTask<RuleSet> PurgeAsync(
        string ruleId, long? expectedVersion = null, EditNote? note = null, CancellationToken cancellationToken = default) =>
        _replica.AskAsync((IRules cluster) => cluster.PurgeAsync(ruleId, expectedVersion, note, cancellationToken), cancellationToken);

    public ValueTask<KeyOverride?> SetOverrideAsync(KeyOverride value, CancellationToken cancellationToken = default) =>
        _replica.AskAsync((IRules cluster) => cluster.SetOverrideAsync(value, cancellationToken), cancellationToken);

    public ValueTask<KeyOverride?> RemoveOverrideAsync(
        string rule, string key, EditNote? note = null, CancellationToken cancellationToken = default) =>
        _replica.AskAsync((IRules cluster) => cluster.RemoveOverrideAsync(rule, key, note, cancellationToken), cancellationToken);

    /// <summary>Whether a set has every declared rule.</summary>
    public bool AreDeclaredIn(RuleSet set) => RunningDeclarations.Complete(set.Rules, Declared.Current.Rules).Count == set.Rules.Length;

    public void Follow(IRules cluster)
    {
        lock (_gate)
        {
            cluster.Changed += Announce;
            _cluster = cluster;
            Announce(Current);
        }
    }

    public void StopFollowing()
    {
        lock (_gate)
        {
            var last = Current;
            _alone = AreDeclaredIn(last) ? last : WithRules(last, RunningDeclarations.Complete(last.Rules, Declared.Current.Rules));
            _cluster?.Changed -= Announce;
            _cluster = null;
            Announce(Current);
        }
    }

    public void Close() => Declared.Changed -= OnDeclared;

    private static RuleSet WithRules(RuleSet last, IReadOnlyList<Rule> rules) =>
        new RuleSet(rules, last.Version) { Purges = last.Purges }.ForReplica();

    private void OnDeclared(RuleSet declared)
    {
        lock (_gate)
        {
            _alone = WithRules(_alone, declared.Rules);
            Announce(Current);
        }
    }

    /// <summary>Announces the present set, because the event of a silo may arrive after it has left.</summary>
    private void Announce(RuleSet changed)
    {
        lock (_gate)
        {
            var current = Current;
            if (!ReferenceEquals(current, _announced))
            {
                _announced = current;
                Changed?.Invoke(current);
            }
        }
    }
}
