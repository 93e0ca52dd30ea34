using Throttle.Core.Audit;
using Throttle.Core.Inline;
using Throttle.Core.Local;
using Throttle.Core.Queues;
using Throttle.Core.Regions;
using Throttle.Core.Rules;
using Throttle.Server.Audit;

namespace Throttle.Server.Local;

/// <summary>Erases a customer from this process, and from the files beside the rule file.</summary>
internal sealed class LocalErasure(LocalThrottle throttle, IWorkQueues queues, IAuditLog audit, RegionCounts? region = null) : IErasure
{
    public async Task<ErasureResult> EraseAsync(CustomerKeys customer, IReadOnlyList<KeyOverride> overrides, bool isDryRun, CancellationToken cancellationToken)
    {
        var inline = throttle.Buckets.FindInline(customer);
        HashSet<(string, string)> found =
        [
            .. ((LocalWorkQueues)queues).Erase(customer, isDryRun),
            .. throttle.Buckets.Erase(customer, isDryRun),
            .. inline.Select(call => (InlineCall.CountedAs(call.Space), call.Key)),
        ];
        if (!isDryRun)
        {
            inline.RemoveAll(call => !customer.Has(InlineCall.CountedAs(call.Space), call.Key));
            await throttle.InlineLimits.AskEachAsync([.. inline], CancellationToken.None).ConfigureAwait(false);
            region?.Erase(customer.Has);
            throttle.Instruments.Usage.Monitor?.Erase(customer.Has);
            throttle.Rules.Overrides.Erase(overrides);
            throttle.Rules.Overrides.ForgetPast(past => customer.HasPattern(past.Value.Rule, past.Value.Key));
            ((LocalAuditLog)audit).Erase(customer);
        }

        return new(found);
    }
}
