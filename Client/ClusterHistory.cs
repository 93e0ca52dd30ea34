using Microsoft.Extensions.Logging;
using Throttle.Client.Buckets;
using Throttle.Core.Audit;
using Throttle.Core.Failures;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;

namespace Throttle.Client;

/// <summary>The history of the cluster's rules, and its audit log.</summary>
internal sealed partial class ClusterHistory(IGrainFactory grains, ILogger<ClusterHistory> log) : IRuleHistory, IAuditLog, IIdempotentAuditLog
{
    private readonly FailureLog _failures = new((failure, whose, thrown) => LogFailed(log, thrown, whose, failure.Id), TimeProvider.System);

    private IAuditGrain Audit => grains.GetThrottleGrain<IAuditGrain>(IAuditGrain.Key);

    async ValueTask<IReadOnlyList<RuleVersion>> IRuleHistory.ListAsync(long? before, int limit, CancellationToken cancellationToken)
    {
        var versions = await AskAsync(IRuleGrain.Key, grains.GetRuleGrain().ListVersionsAsync(before, limit, cancellationToken), cancellationToken).ConfigureAwait(false);
        return Array.ConvertAll(versions, version => version.ToVersion());
    }

    public async ValueTask<PastRules?> FindAsync(long version, CancellationToken cancellationToken = default)
    {
        var past = await AskAsync(IRuleGrain.Key, grains.GetRuleGrain().FindVersionAsync(version, cancellationToken), cancellationToken).ConfigureAwait(false);
        return past is null ? null : new(past.Version.ToVersion(), Array.ConvertAll(past.Rules, rule => rule.ToRule()));
    }

    public ValueTask AddAsync(AuditEntry entry, CancellationToken cancellationToken = default) =>
        Audit.AddAsync(AuditEntryWire.From(entry), cancellationToken);

    public ValueTask<bool> AddOnceAsync(AuditEntry entry, bool isRepeat) =>
        grains.GetThrottleGrain<IIdempotentAuditGrain>(IAuditGrain.Key).AddOnceAsync(AuditEntryWire.From(entry), isRepeat);

    async ValueTask<AuditPage> IAuditLog.ListAsync(long? before, int limit, CancellationToken cancellationToken)
    {
        var page = await AskAsync(IAuditGrain.Key, Audit.ListAsync(before, limit, cancellationToken), cancellationToken).ConfigureAwait(false);
        return new(Array.ConvertAll(page.Entries, entry => entry.ToEntry()), page.Next);
    }

    private async ValueTask<T> AskAsync<T>(string whose, ValueTask<T> call, CancellationToken cancellationToken)
    {
        try
        {
            return await call.ConfigureAwait(false);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            throw new FailureException(_failures.Tell(CallFailures.ReasonOf(CallFailures.Of(e)), whose, e));
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "The history of {Whose} could not be read (failure {Id})")]
    private static partial void LogFailed(ILogger log, Exception reason, string whose, string? id);
}
