using System.ComponentModel.DataAnnotations;
using System.Net;
using Throttle.Core.Budgets;
using Throttle.Server.Hosting;

namespace Throttle.Server.Redis;

/// <summary>Options for the Redis protocol.</summary>
public sealed class RedisOptions : IValidatableObject
{
    /// <summary>The address for the Redis protocol: a port on this machine, an address with a port, or 0 for none.</summary>
    [Option(
        "--redis-port",
        "PORT",
        "The address for the Redis protocol. With only a port, the server accepts connections from this machine alone. Use ADDRESS:PORT for other machines, and 0 to turn the protocol off.",
        Range = Listener.Allowed)]
    public string Port { get; set; } = "6380";

    /// <summary>Whether clients must encrypt their connections.</summary>
    [Option("--redis-tls", "true|false", "Encrypt the connections of the Redis protocol with --certificate.", Implied = "true")]
    public bool Tls { get; set; }

    /// <summary>
    /// The address as an endpoint; null for none. It is derived from <see cref="Port"/> unless it is set. If it is set, port 0 chooses a free port.
    /// </summary>
    public IPEndPoint? EndPoint
    {
        get => field ?? (Listener.TryParse(Port, out var endPoint) ? endPoint : null);
        set;
    }

    /// <summary>
    /// The most concurrent connections, 1 or more; 10,000 by default, as in Redis, or fewer if memory is small. Any further connection
    /// gets an error and is closed.
    /// </summary>
    [Option("--redis-max-connections", "N", "The most open connections for the Redis protocol. Any further connection gets an error, and is closed.")]
    [Range(1, 1_000_000)]
    public int MaxConnections { get; set; } = MemoryBudget.Clients;

    /// <summary>
    /// The longest time for which a client may leave a command unfinished or its answers unread; a minute by default. The server then
    /// closes the connection. It checks this once a second. Idle connections stay open.
    /// </summary>
    public TimeSpan StallTimeout { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>The clock of <see cref="StallTimeout"/>. Only tests replace it.</summary>
    internal TimeProvider Time { get; set; } = TimeProvider.System;

    /// <inheritdoc/>
    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (!Listener.TryParse(Port, out _))
        {
            yield return new(null, [nameof(Port)]);
        }
    }
}
