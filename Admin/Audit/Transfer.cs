using Throttle.Core.Audit;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;

namespace Throttle.Server.Audit;

/// <summary>A credit or a debit of a balance.</summary>
internal sealed record Transfer(bool IsDebit, long Permits, string Id, string? Plan)
{
    /// <summary>The change of the balance.</summary>
    public long Amount => IsDebit ? -Permits : Permits;

    public string Action => IsDebit ? AuditActions.Debit : AuditActions.Credit;

    public IBucketOp<CreditResult> ToOp() => IsDebit ? new DebitOp(Permits, Id) { Plan = Plan } : new CreditOp(Permits, Id) { Plan = Plan };
}
