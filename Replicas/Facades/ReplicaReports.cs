using Throttle.Core.Audit;
using Throttle.Core.Engine;
using Throttle.Core.Idempotency;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Usage;

namespace Throttle.Replicas;

/// <summary>The services of a replica's cluster that the console uses. A call waits for a join that is under way.</summary>
internal sealed class ReplicaReports(Replica replica)
    : IUsage, IBucketList, INodes, IErasure, IRuleHistory, IRuleVersions, IAuditLog, IAnswerStore, IStoreState
{
    public string? Warning => replica.Silo is { } silo ? silo.Find<IStoreState>()?.Warning : replica.Warning;

    ValueTask<UsageReport> IUsage.GetAsync(CancellationToken cancellationToken) =>
        replica.AskAsync((IUsage usage) => usage.GetAsync(cancellationToken), cancellationToken);

    ValueTask<BucketPage?> IBucketList.ListAsync(string ruleId, string? after, int limit, CancellationToken cancellationToken) =>
        replica.AskAsync((IBucketList list) => list.ListAsync(ruleId, after, limit, cancellationToken), cancellationToken);

    ValueTask<BucketPage?> IBucketList.ListRestingAsync(string bucketsId, string? after, int limit, CancellationToken cancellationToken) =>
        replica.AskAsync((IBucketList list) => list.ListRestingAsync(bucketsId, after, limit, cancellationToken), cancellationToken);

    ValueTask<IReadOnlyList<NodeStatus>> INodes.GetAsync(CancellationToken cancellationToken) =>
        replica.AskAsync((INodes nodes) => nodes.GetAsync(cancellationToken), cancellationToken);

    async Task<ErasureResult> IErasure.EraseAsync(
        CustomerKeys customer, IReadOnlyList<KeyOverride> overrides, bool isDryRun, CancellationToken cancellationToken)
    {
        var erasure = await replica.RequireAsync<IErasure>(cancellationToken).ConfigureAwait(false);
        return await erasure.EraseAsync(customer, overrides, isDryRun, cancellationToken).ConfigureAwait(false);
    }

    ValueTask<IReadOnlyList<RuleVersion>> IRuleHistory.ListAsync(long? before, int limit, CancellationToken cancellationToken) =>
        replica.AskAsync((IRuleHistory history) => history.ListAsync(before, limit, cancellationToken), cancellationToken);

    ValueTask<PastRules?> IRuleHistory.FindAsync(long version, CancellationToken cancellationToken) =>
        replica.AskAsync((IRuleHistory history) => history.FindAsync(version, cancellationToken), cancellationToken);

    ValueTask<IReadOnlyList<NodeRules>> IRuleVersions.GetAsync(CancellationToken cancellationToken) =>
        replica.AskAsync((IRuleVersions versions) => versions.GetAsync(cancellationToken), cancellationToken);

    async ValueTask IAuditLog.AddAsync(AuditEntry entry, CancellationToken cancellationToken)
    {
        var audit = await replica.RequireAsync<IAuditLog>(cancellationToken).ConfigureAwait(false);
        await audit.AddAsync(entry, cancellationToken).ConfigureAwait(false);
    }

    ValueTask<AuditPage> IAuditLog.ListAsync(long? before, int limit, CancellationToken cancellationToken) =>
        replica.AskAsync((IAuditLog audit) => audit.ListAsync(before, limit, cancellationToken), cancellationToken);

    ValueTask<StoredAnswer?> IAnswerStore.BeginAsync(StoredAnswer call, bool isEdit) =>
        replica.AskAsync((IAnswerStore answers) => answers.BeginAsync(call, isEdit), CancellationToken.None);

    async ValueTask IAnswerStore.EndAsync(StoredAnswer call, bool isEdit)
    {
        var answers = await replica.RequireAsync<IAnswerStore>(CancellationToken.None).ConfigureAwait(false);
        await answers.EndAsync(call, isEdit).ConfigureAwait(false);
    }
}
