using System.Net.Security;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Remote;

/// <summary>The options of a <see cref="RemoteThrottle"/>.</summary>
public sealed class RemoteThrottleOptions
{
    /// <summary>The shortest <see cref="Timeout"/>.</summary>
    public static readonly TimeSpan MinTimeout = TimeSpan.FromMilliseconds(10);

    /// <summary>The longest <see cref="Timeout"/>.</summary>
    public static readonly TimeSpan MaxTimeout = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan MinKeepAliveInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>The token, if the server needs one; null for that of the connection string, or none.</summary>
    public string? Token { get; set; }

    /// <summary>
    /// The longest wait for the server's answer: 10 ms to 1 minute, 2 seconds by default. If the request accepts to wait, that time is added.
    /// </summary>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The time between the pings that keep a proxy from closing the stream during a long wait: 500 ms to 1 minute, 10 seconds by default. Keep it below
    /// the proxy's idle time-out.
    /// </summary>
    public TimeSpan KeepAliveInterval { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Decides about a request that the server does not answer. By default the request is allowed, unless it is known to match a rule with
    /// <c>on-error: deny</c>. If the request names a rule that the server has answered for before, the rule's own <c>on-error</c> decides.
    /// </summary>
    public OnError OnError { get; set; } = OnError.Allow;

    /// <summary>
    /// How a connection by <c>https</c> is encrypted. By default the server's certificate must be of an authority that the system trusts. Set
    /// <see cref="SslClientAuthenticationOptions.CertificateChainPolicy"/> to trust another one.
    /// </summary>
    public SslClientAuthenticationOptions SslOptions { get; set; } = new();

    /// <summary>
    /// The most permits that this process takes ahead from one bucket: 0 to <see cref="Limits.MaxPermits"/>, 1 million by default. With 0, it
    /// takes none, whatever the rules say. See <see cref="Rule.Prefetch"/>.
    /// </summary>
    public long MaxPrefetch { get; set; } = 1_000_000;

    /// <summary>
    /// The clock for permits that were taken ahead; the system clock by default. With another clock, waiting callers do not notice a
    /// stall of their process. <see cref="Timeout"/> always counts real time.
    /// </summary>
    public TimeProvider TimeProvider { get; set; } = TimeProvider.System;

    /// <summary>The clock of the streams' time-outs. Only tests replace it.</summary>
    internal TimeProvider RealTime { get; set; } = TimeProvider.System;

    /// <summary>Throws if a value is out of range.</summary>
    internal void Check()
    {
        if (Timeout < MinTimeout || Timeout > MaxTimeout)
        {
            throw new ArgumentOutOfRangeException(nameof(Timeout), Timeout, $"Timeout is {Timeout}; use {MinTimeout} to {MaxTimeout}.");
        }

        if (KeepAliveInterval < MinKeepAliveInterval || KeepAliveInterval > MaxTimeout)
        {
            throw new ArgumentOutOfRangeException(
                nameof(KeepAliveInterval), KeepAliveInterval, $"KeepAliveInterval is {KeepAliveInterval}; use {MinKeepAliveInterval} to {MaxTimeout}.");
        }

        if (MaxPrefetch is < 0 or > Limits.MaxPermits)
        {
            throw new ArgumentOutOfRangeException(
                nameof(MaxPrefetch), MaxPrefetch, $"MaxPrefetch is {MaxPrefetch}; use 0 to {Limits.MaxPermits}.");
        }

        if (OnError is not (OnError.Allow or OnError.Deny))
        {
            throw new ArgumentOutOfRangeException(nameof(OnError), OnError, $"OnError is {OnError}; use one of Allow, Deny.");
        }
    }
}
