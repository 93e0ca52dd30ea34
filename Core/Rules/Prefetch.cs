using Throttle.Core.Limiters;

namespace Throttle.Core.Rules;

/// <summary>
/// Whether clients take permits ahead for buckets that they ask often, and how many. The default value is <see cref="Auto"/>.
/// </summary>
/// <remarks>
/// <para>
/// The rule must be enforced and in memory, without plans, a lockout or regions. Its algorithm must be <c>token-bucket</c>, <c>gcra</c>,
/// <c>sliding-window</c>, <c>leaky-bucket</c> without <c>adaptive</c>, or <c>fixed-window</c> without <c>anchor: first-use</c>. A bucket
/// must need at least 20 ms to refill. For other rules, <see cref="Auto"/> means <see cref="Off"/>, and a number is a validation error.
/// A number applies from the second request within 50 ms on. <see cref="Auto"/> takes at most the refill of one second, and nothing if
/// that is below 200 permits.
/// </para>
/// <para>
/// Requests with an id use no prefetched permits. Neither do requests of a gRPC client that match several rules. A request with a large
/// cost can be refused although the bucket and the client together have enough permits.
/// </para>
/// <para>
/// An idle client returns its permits after 100 to 150 ms. A client repeats a refusal for 5 to 50 ms without calling the bucket. The reset
/// time of its decisions counts all its permits as used. The permits move to another silo with their bucket, but are wasted if they
/// expire on the way.
/// </para>
/// </remarks>
/// <param name="Permits">
/// The permits that a client wants to hold for each bucket, 1 to <see cref="Limits.MaxPermits"/>; 0 for <see cref="Off"/>, and null for
/// <see cref="Auto"/>.
/// </param>
public readonly record struct Prefetch(long? Permits)
{
    /// <summary>A client takes permits ahead while it asks a bucket often, and as many as it uses in a short time.</summary>
    public static Prefetch Auto => default;

    /// <summary>Clients take no permits ahead.</summary>
    public static Prefetch Off { get; } = new(0);
}
