using Throttle.Core;

namespace Throttle.Testing.Book;

/// <summary>A granted request, with the amounts that it took.</summary>
internal sealed record Sale(Customer Customer, ThrottleRequest Request, Decision Decision, DateTimeOffset At, Line[] Lines, Charge[] Charges)
{
    public DateTimeOffset? ExpiresAt => At + Request.Id?.Lifetime;

    /// <summary>The end of the time for a late settlement.</summary>
    public DateTimeOffset? ForgottenAt => ExpiresAt + TimeSpan.FromHours(IsHold ? 24 : 1);

    public bool IsHold => Request.Id is { IsHold: true };

    public bool IsExpired { get; set; }

    /// <summary>The amount of the refund that has named the request; null if there was none.</summary>
    public long? Refund { get; set; }

    /// <summary>Whether the request, sent again now, reaches the accounts that it has charged, and no others.</summary>
    public bool ReachesItsAccounts(AccountBook book) => Request.Rule == book.Find(Customer.Rule)?.Id && Charges.Length == Lines.Length
        && book.LinesOf(Customer).Where(line => line.Limit.HasBuckets).Select(line => line.Account).SequenceEqual(Charges.Select(charge => charge.Line.Account))
        && book.LinesOf(Customer).Length == Lines.Length;

    public bool IsOpen => !IsExpired && Array.TrueForAll(Charges, charge => charge.IsOpen);
}
