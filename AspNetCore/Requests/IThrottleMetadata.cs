namespace Throttle.AspNetCore.Requests;

/// <summary>The limits of an endpoint. If there are several, the last one counts, which is the nearest to the endpoint.</summary>
public interface IThrottleMetadata
{
    /// <summary>The rule that is asked instead of those that match; null for none. A <see cref="ThrottleAttribute"/> may name more.</summary>
    string? Rule { get; }
}
