using System.Data.Common;
using System.Net;
using Npgsql;
using StackExchange.Redis;
using Throttle.Server.Hosting;

namespace Throttle.Silo.Stores;

/// <summary>The parsed connection string of Redis or PostgreSQL. Its text names the store and its servers, and contains no secret.</summary>
internal sealed class StoreAddress
{
    public const string RedisExample = "a connection string such as 10.0.0.5:6379,password=…";
    public const string PostgresExample = "a connection string such as Host=10.0.0.5;Database=app;Username=throttle;Password=…";

    private readonly string _text;

    private StoreAddress(string text) => _text = text;

    public ConfigurationOptions? Redis { get; private init; }

    public NpgsqlConnectionStringBuilder? Postgres { get; private init; }

    /// <exception cref="FormatException">The text is faulty. The message continues a sentence that starts with the option's name.</exception>
    public static StoreAddress OfRedis(string text)
    {
        ConfigurationOptions redis;
        try
        {
            redis = ConfigurationOptions.Parse(text);
        }
        catch (Exception e) when (e is ArgumentException or FormatException or OverflowException)
        {
            throw new FormatException($"cannot be read ({Errors.FirstLine(e)}); use {RedisExample}.");
        }

        // By default the client queues commands during an outage, reconnects ever more slowly, and puts keys into its exceptions.
        (redis.BacklogPolicy, redis.ReconnectRetryPolicy, redis.IncludeDetailInExceptions) = (BacklogPolicy.FailFast, new LinearRetry(500), false);

        // The client counts CLUSTER NODES, which a scan needs, as a command for administrators.
        (redis.AbortOnConnectFail, redis.AllowAdmin) = (true, true);
        return redis.EndPoints.Count == 0
            ? throw new FormatException($"names no server; use {RedisExample}.")
            : new($"Redis at {string.Join(", ", redis.EndPoints.Select(Shown))}") { Redis = redis };
    }

    /// <summary>Reads a connection string of Npgsql, or a <c>postgres://</c> URL.</summary>
    /// <inheritdoc cref="OfRedis" path="/exception"/>
    public static StoreAddress OfPostgres(string text)
    {
        NpgsqlConnectionStringBuilder postgres;
        try
        {
            var isUrl = text.StartsWith("postgres://", StringComparison.OrdinalIgnoreCase) || text.StartsWith("postgresql://", StringComparison.OrdinalIgnoreCase);

            // A later value replaces an earlier one. A cancellation would wait for the server that has just timed out.
            postgres = new($"Application Name=throttle;Timeout=5;Command Timeout=10;Cancellation Timeout=-1;Maximum Pool Size=10;GSS Encryption Mode=Disable;{(isUrl ? FromUrl(new(text)) : text)}")
            {
                SearchPath = PostgresSchema.Name,
                TargetSessionAttributes = null,
            };
        }
        catch (Exception e) when (e is ArgumentException or FormatException or OverflowException or KeyNotFoundException)
        {
            // Npgsql's message can quote a part of the password.
            throw new FormatException($"has an unknown keyword or a faulty value; use {PostgresExample}, or a postgres:// URL.");
        }

        return postgres.Host is not { Length: > 0 } host || host.AsSpan().ContainsAny('=', '@')
            ? throw new FormatException($"names no server; use {PostgresExample}.")
            : new(host.Contains(':', StringComparison.Ordinal) ? $"PostgreSQL at {host}" : FormattableString.Invariant($"PostgreSQL at {host}:{postgres.Port}")) { Postgres = postgres };
    }

    public override string ToString() => _text;

    private static string Shown(EndPoint endpoint) => endpoint is DnsEndPoint dns ? $"{dns.Host}:{dns.Port}" : $"{endpoint}";

    private static string FromUrl(Uri url)
    {
        var user = Array.ConvertAll(url.UserInfo.Split(':', 2), Uri.UnescapeDataString);
        var settings = new DbConnectionStringBuilder
        {
            ["Host"] = url.IdnHost,
            ["Port"] = url.Port < 0 ? NpgsqlConnection.DefaultPort : url.Port,
            ["Database"] = Uri.UnescapeDataString(url.AbsolutePath.TrimStart('/')),
            ["Username"] = user[0],
            ["Password"] = user.ElementAtOrDefault(1),
        };
        foreach (var pair in url.Query.TrimStart('?').Split('&', StringSplitOptions.RemoveEmptyEntries).Select(pair => pair.Split('=', 2)))
        {
            var value = Uri.UnescapeDataString(pair.ElementAtOrDefault(1) ?? "");
            settings[KeywordOf(pair[0])] = pair[0] == "sslmode" ? value.Replace("-", "", StringComparison.Ordinal) : value;
        }

        return settings.ConnectionString;
    }

    private static string KeywordOf(string parameter) => parameter switch
    {
        "user" => "Username",
        "dbname" => "Database",
        "connect_timeout" => "Timeout",
        "sslrootcert" => "Root Certificate",
        "sslcert" => "SSL Certificate",
        _ => parameter.Replace('_', ' '),
    };
}
