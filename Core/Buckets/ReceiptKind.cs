namespace Throttle.Core.Buckets;

/// <summary>The changes that leave a receipt. Storage holds these numbers.</summary>
internal enum ReceiptKind
{
    Reset = 0,

    /// <summary>A credit or a debit. Version 0.2.0 stored its refunds as this kind, too.</summary>
    Transfer = 1,

    Refund = 2,
}
