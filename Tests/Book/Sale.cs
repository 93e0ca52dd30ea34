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

    public bool IsOpen => !IsExpired && Array.TrueForAll(Charges, charge => charge.IsOpen);
}
