using System.ComponentModel.DataAnnotations;
using Throttle.Core;
using Throttle.Grains.Stores;
using Throttle.Persistence.Redis;
using Throttle.Server.Hosting;
using Throttle.Silo.Stores;

namespace Throttle.Silo;

/// <summary>Options that make a server a node of a cluster.</summary>
public sealed partial class MemberOptions : IValidatableObject
{
    private const string Names = "1 to 100 letters, digits, '.', '_' or '-'";
    private const string NamePattern = "[A-Za-z0-9._-]{1,100}";

    /// <summary>Runs the server as a node of a cluster. Every other option of this class does so too.</summary>
    [Option("--cluster", "true|false", "Run as a node of a cluster, which is an Orleans silo. Every other cluster option implies this one.")]
    public bool Enabled { get; set; }

    /// <summary>The name of the cluster.</summary>
    [Option("--cluster-id", "NAME", "The name of the cluster. Silos and clients with the same name belong together.", Range = Names)]
    [RegularExpression(NamePattern)]
    public string ClusterId { get; set; } = "throttle";

    /// <summary>The first part of every key in storage.</summary>
    [Option("--service-id", "NAME", "The first part of every key in storage. Do not change it once data is stored.", Range = Names)]
    [RegularExpression(NamePattern)]
    public string ServiceId { get; set; } = "throttle";

    /// <summary>The port on which the silo listens for other silos.</summary>
    [Option("--silo-port", "PORT", "The port on which the silo listens for other silos.")]
    [Range(1, 65_535)]
    public int SiloPort { get; set; } = 11_111;

    /// <summary>The port on which the silo listens for clients of the cluster; 0 opens no port.</summary>
    [Option("--gateway-port", "PORT", "The port on which the silo listens for clients of the cluster; 0 opens no port.")]
    [Range(0, 65_535)]
    public int GatewayPort { get; set; } = 30_000;

    /// <summary>The address of the cluster's first silo.</summary>
    [Option(
        "--primary",
        "HOST:PORT",
        "The address of the cluster's first silo, which keeps the list of members in memory. For development only, and not together with Redis or PostgreSQL.",
        Range = "a host and a port from 1 to 65535, such as 127.0.0.1:11111",
        Default = "port 11111 of the advertised address")]
    public string? Primary { get; set; }

    /// <summary>The address at which other silos and clients reach this one.</summary>
    [Option(
        "--advertised-address",
        "ADDRESS",
        "The address at which other silos and clients reach this one.",
        Range = "an IP address at which other silos can reach this machine, or a host name for it",
        Default = "127.0.0.1; with Redis, PostgreSQL or a primary on another machine, the only address of this machine that others can reach")]
    public string? AdvertisedAddress { get; set; }

    /// <summary>The connection string of the Redis server that stores the cluster's data.</summary>
    [Option(
        "--redis",
        "CONNECTION",
        "The Redis server that stores the list of members, the rules and the persisted buckets. Without Redis or PostgreSQL, the cluster keeps them in memory.",
        Range = RedisAddress.Example,
        IsSecret = true)]
    public string? Redis { get; set; }

    /// <summary>The connection string of the PostgreSQL database that stores the cluster's data.</summary>
    [Option(
        "--postgres",
        "CONNECTION",
        "The PostgreSQL database that stores the list of members, the rules and the persisted buckets. The server creates the schema throttle in it.",
        Range = PostgresAddress.Example,
        IsSecret = true)]
    public string? Postgres { get; set; }

    /// <summary>The folder in which a server that runs alone keeps its data.</summary>
    [Option(
        "--data",
        "FOLDER",
        "The folder in which a server that runs alone keeps its data: rules, persisted buckets, queued work, overrides, the audit log and usage. No other server can join it.",
        Range = "the path of a folder that no other server uses")]
    public string? Data { get; set; }

    /// <summary>The path of a PEM file with the cluster's authorities; null for connections without encryption.</summary>
    [Option(
        "--cluster-ca",
        "FILE",
        "Encrypt the connections between silos and to clients of the cluster, and accept only those that have a certificate of one of these authorities. Use it for every silo of the cluster.",
        Range = "the path of a PEM file with certificates")]
    public string? Ca { get; set; }

    /// <summary>The path of a PEM file with the silo's certificate; null for the server's certificate.</summary>
    [Option(
        "--cluster-certificate",
        "FILE",
        "The certificate of this silo for --cluster-ca. The silo reads it again after it has changed.",
        Range = "the path of a PEM file with the certificate, and with its chain if it has one",
        Default = "the certificate of --certificate")]
    public string? Certificate { get; set; }

    /// <summary>The path of a PEM file with the key of the silo's certificate; null if the certificate's file contains it.</summary>
    [Option("--cluster-certificate-key", "FILE", "The private key of --cluster-certificate, unless it is in the same file.", Range = "the path of a PEM file with a key that has no password")]
    public string? CertificateKey { get; set; }

    /// <summary>The longest time that a starting silo waits for others.</summary>
    [Option("--join-timeout", "DURATION", "The longest time that a starting silo waits for its store or the primary, and for other members to answer.")]
    [Range(typeof(TimeSpan), "0:00:01", "1:00:00")]
    public TimeSpan JoinTimeout { get; set; } = TimeSpan.FromMinutes(5);

    /// <summary>The longest time until the other silos have found that a silo is lost.</summary>
    [Option(
        "--detection-time",
        "DURATION",
        "The longest time until the other silos find that a silo is lost, for example after a loss of power. They find a crash much sooner. A silo that does not answer for half of this time can be declared dead.")]
    [Range(typeof(TimeSpan), "0:00:03", "0:10:00")]
    public TimeSpan DetectionTime { get; set; } = TimeSpan.FromSeconds(15);

    /// <summary>The number of votes that declare a silo dead.</summary>
    [Option("--death-votes", "N", "The number of votes that declare a silo dead. In a cluster of two silos, one vote is enough.")]
    [Range(1, 10)]
    public int DeathVotes { get; set; } = 2;

    /// <summary>The interval at which a silo confirms in the list of members that it is alive.</summary>
    [Option("--alive-interval", "DURATION", "The longest interval at which a silo confirms in the list of members that it is alive. After a crash of the whole cluster, the first silos to restart wait up to three times this long for a silo that does not return.")]
    [Range(typeof(TimeSpan), "0:00:01", "0:10:00")]
    public TimeSpan AliveInterval { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>Whether the server serves the Orleans dashboard.</summary>
    [Option("--dashboard", "true|false", "Serve the Orleans dashboard at /dashboard, protected by the admin token. Use the same value for every silo of the cluster.")]
    public bool Dashboard { get; set; }

    /// <summary>The address of Redis or PostgreSQL; null if the data is elsewhere.</summary>
    internal StoreAddress? Store => Redis is not null ? RedisAddress.Parse(Redis) : Postgres is not null ? PostgresAddress.Parse(Postgres) : null;

    /// <summary>Reads the address of the same kind of store from a file; null if the file is missing or faulty.</summary>
    internal StoreAddress? ReadStore(string file)
    {
        try
        {
            var text = SecretLine.Read(File.OpenRead(file));
            return Redis is not null ? RedisAddress.Parse(text) : PostgresAddress.Parse(text);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException or FormatException)
        {
            return null;
        }
    }

    /// <inheritdoc/>
    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        var store = Redis is not null ? "{Redis}" : Postgres is not null ? "{Postgres}" : null;
        if (StoreFault() is { } fault)
        {
            yield return new($"{store} {fault}");
        }

        if (store is not null && Primary is not null)
        {
            yield return new($"{{Primary}} and {store} are both given, but a cluster with {(Redis is null ? "PostgreSQL" : "Redis")} has no primary; use one of them.");
        }

        if (Data is not null && Passwords.IsConnection(Data))
        {
            yield return new("{Data} is a connection string, not a folder; use {Redis} or {Postgres}.");
        }

        var other = store ?? (Primary is not null ? "{Primary}" : Enabled ? "{Enabled}" : null);
        if (Data is not null && other is not null)
        {
            yield return new($"{{Data}} and {other} are both given, but a server that keeps its data in a folder runs alone; use one of them.");
        }

        if (Ca is null && (Certificate ?? CertificateKey) is not null)
        {
            yield return new("{Certificate} and {CertificateKey} need {Ca}, which names the authorities of the cluster.");
        }

        if (CertificateKey is not null && Certificate is null)
        {
            yield return new("{CertificateKey} is given without {Certificate}; use both.");
        }

        if (SiloPort == GatewayPort && Data is null)
        {
            yield return new($"{{SiloPort}} and {{GatewayPort}} are both '{SiloPort}'; use two ports.");
        }
    }

    /// <remarks>The message leaves out the value, because a connection string may contain a password.</remarks>
    private string? StoreFault()
    {
        try
        {
            return Store is RedisAddress && Postgres is not null ? "and {Postgres} are both given, but a cluster has one store; use one of them." : null;
        }
        catch (FormatException e)
        {
            return e.Message;
        }
    }
}
