using Throttle.Core.Limiters;

namespace Throttle.Testing.Book;

/// <summary>The book's page for one key under one rule. It has two sides: a balance and a quota.</summary>
internal sealed class Account(string rule, string key, bool isBucket)
{
    // Two batches of the default size: one that is written ahead, and one of returned permits.
    public const long MostWrittenAhead = 200;

    private long _asked;
    private DateTimeOffset _askedAt;

    public string Rule => rule;

    public string Key => key;

    /// <summary>Null until the balance is first changed.</summary>
    public long? Balance { get; set; }

    /// <summary>The balance before its first change.</summary>
    public long Initial { get; set; }

    /// <summary>Whether all changes have cancelled out. The engine may then forget the key, which would get the initial permits of its next limit.</summary>
    public bool MayBeNew => Balance == Initial && Funded == Initial;

    /// <summary>The initial permits and all credits.</summary>
    public long Funded => Balance is null ? 0 : Initial + Transfers.Values.Sum(transfer => Math.Max(0, transfer.Amount));

    public Quota Quota { get; } = new(isBucket);

    /// <summary>The amounts that requests took since the last reset.</summary>
    public List<Charge> Charges { get; } = [];

    /// <summary>The credits and debits since the last reset, by id. A debit is negative.</summary>
    public Dictionary<string, (long Amount, DateTimeOffset At)> Transfers { get; } = [];

    /// <summary>The refunds to the balance since the last reset, by id.</summary>
    public Dictionary<string, (long Amount, DateTimeOffset At)> Refunds { get; } = [];

    /// <summary>The limits of all overrides that the key has had.</summary>
    public List<LimiterSpec> PastOverrides { get; } = [];

    public (string Id, DateTimeOffset At)? LastReset { get; set; }

    /// <summary>Whether the quota had a refund. It may then count fewer permits than its open requests took.</summary>
    public bool IsQuotaRefunded { get; set; }

    /// <summary>The last limit under which the key was asked.</summary>
    public LimiterSpec? LastLimit { get; set; }

    /// <summary>Notes a request, whatever its answer. Write-ahead follows all use of the key, also that of its balance.</summary>
    public void NoteRequest(long permits, DateTimeOffset now) => (_asked, _askedAt) = (_asked + permits, now);

    /// <summary>A crash costs a quota the permits that were written ahead, unless the key was idle. It costs a balance nothing.</summary>
    public void Crash(DateTimeOffset now)
    {
        Quota.MayTake(now - _askedAt < AccountBook.LongestStep ? Math.Min(MostWrittenAhead, 4 * _asked) : 0);
        Charges.FindAll(charge => charge.Line.IsShort).ForEach(charge => charge.IsCertain = false);
    }

    /// <summary>Notes that the quota may no longer count earlier permits as it did, because it had another limit.</summary>
    public void DoubtCharges() => Charges.FindAll(charge => charge.Line.Credits is null).ForEach(charge => charge.IsCertain = false);

    public void MayForgetQuota()
    {
        Quota.Return(double.PositiveInfinity, isCertain: false);
        Charges.FindAll(charge => charge.Line.Credits is null).ForEach(charge => (charge.IsCertain, charge.MayBeForgotten) = (false, true));
    }

    public void Reset()
    {
        Balance = null;
        Quota.Return(double.PositiveInfinity, isCertain: true);
        Charges.ForEach(charge => charge.IsVoid = true);
        Charges.Clear();
        Transfers.Clear();
        Refunds.Clear();
    }

    public override string ToString() => $"{rule}/{key}";
}
