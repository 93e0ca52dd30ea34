using System.Net;

namespace Throttle.Replicas;

/// <summary>The settings of <c>AddThrottleRedis</c>.</summary>
public sealed class ThrottleRedisOptions
{
    /// <summary>Whether the limits are shared; true by default. With false, as in a test, the application has the in-process engine.</summary>
    public bool IsEnabled { get; set; } = true;

    /// <summary>
    /// The first part of every key in Redis: 1 to 100 letters, digits, '.', '_' or '-'. By default it is made of the names of the
    /// application and its environment, such as <c>shop-production</c>. Under another id, the application starts without its stored data.
    /// </summary>
    public string? ServiceId { get; set; }

    /// <summary>The name of the cluster that the replicas form, in the same characters; <see cref="ServiceId"/> by default.</summary>
    public string? ClusterId { get; set; }

    /// <summary>The TCP port at which the other replicas reach this one: 1 to 65,535, or 0, the default, for any free port.</summary>
    public int Port { get; set; }

    /// <summary>
    /// The address at which the other replicas reach this one. By default it is that of the machine or container. Among several, it is the
    /// one that leads to Redis.
    /// </summary>
    public IPAddress? AdvertisedAddress { get; set; }

    /// <summary>Changes each private silo last. Only tests do that. It gets an <c>ISiloBuilder</c>, a type that a start must not load.</summary>
    internal Action<object>? ConfigureSilo { get; set; }
}
