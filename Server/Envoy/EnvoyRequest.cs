using Throttle.Core.Limiters;

namespace Throttle.Server.Envoy;

/// <summary>A request to <c>/json</c>.</summary>
/// <param name="Domain">The domain of the limits; not empty.</param>
/// <param name="Descriptors">One or more descriptors. Each is decided separately.</param>
/// <param name="HitsAddend">The hits of descriptors without a value of their own; 0 means 1.</param>
internal sealed record EnvoyRequest(string Domain, EnvoyDescriptor[] Descriptors, uint HitsAddend = 0)
{
    /// <summary>Whether any descriptor gives hits back.</summary>
    public bool GivesBack => Array.Exists(Descriptors, descriptor => descriptor.IsNegative);

    /// <summary>Whether the request does anything other than give hits back.</summary>
    public bool Asks => !GivesBack || Array.Exists(Descriptors, descriptor => !descriptor.IsNegative);

    /// <summary>Returns the hits of a descriptor.</summary>
    public long HitsOf(EnvoyDescriptor descriptor) => (long)Math.Min(descriptor.HitsAddend ?? Math.Max(1, HitsAddend), Limits.MaxPermits);
}
