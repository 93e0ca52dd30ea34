using System.Globalization;
using System.Net;
using StackExchange.Redis;
using Throttle.Grains.Stores;

namespace Throttle.Persistence.Redis;

/// <summary>Reads a connection string of StackExchange.Redis, or a <c>redis://</c> or <c>rediss://</c> URL.</summary>
internal sealed class RedisAddress : StoreAddress
{
    public const string Example = "a connection string such as 10.0.0.5:6379,password=…, or a redis:// or rediss:// URL";

    private const int UrlPort = 6379;

    private RedisAddress(ConfigurationOptions options, IEnumerable<EndPoint> shown)
        : base(string.Join(", ", shown.Select(NameOf)) is { Length: > 0 } servers ? $"Redis at {servers}" : "Redis")
    {
        // By default the client queues commands during an outage, reconnects ever more slowly, and puts keys into its exceptions.
        (options.BacklogPolicy, options.ReconnectRetryPolicy, options.IncludeDetailInExceptions) = (BacklogPolicy.FailFast, new LinearRetry(500), false);

        // The client counts CLUSTER NODES, which a scan needs, as a command for administrators.
        (options.AbortOnConnectFail, options.AllowAdmin) = (true, true);
        Options = options.EndPoints.Count > 0 ? options : throw new FormatException($"names no server; use {Example}.");
    }

    public ConfigurationOptions Options { get; }

    /// <exception cref="FormatException">The text is faulty. The message continues a sentence that starts with the option's name.</exception>
    public static RedisAddress Parse(string text) => StoreUrl.Read(text, "redis", "rediss", "valkey", "valkeys") is { } url ? OfUrl(url) : OfOptions(text);

    /// <summary>Names the servers of the application's multiplexer, for messages.</summary>
    public static RedisAddress Of(IConnectionMultiplexer redis)
    {
        var servers = redis.GetEndPoints();
        return new(new() { EndPoints = [.. servers] }, servers);
    }

    private static RedisAddress OfOptions(string text)
    {
        var parts = text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Select(part => part.Split('=', 2, StringSplitOptions.TrimEntries)).ToList();
        var password = parts.FindIndex(part => part.Length == 2 && ConnectionSetting.IsPassword(part[0]));
        foreach (var (index, part) in parts.Index())
        {
            if (part is [var name, var value])
            {
                Check(new(name, value, MayBeSecret: password >= 0 && parts.Take(index).Skip(password + 1).All(between => between.Length == 1) && index > password));
            }
            else if (!IsServer(part[0]))
            {
                throw new FormatException($"has a part that is neither HOST:PORT nor NAME=VALUE; use {Example}.");
            }
        }

        // A server after the password may be the rest of a password with a comma.
        var servers = parts.Take(password < 0 ? parts.Count : password).Count(part => part.Length == 1);
        var options = parts.Count == 0 ? new() : ConfigurationOptions.Parse(text);
        return new(options, options.EndPoints.Take(servers));
    }

    private static RedisAddress OfUrl(StoreUrl url)
    {
        var settings = url.Parameters.ToList();
        if (Take("ssl_cert_reqs") is not (null or "required" or "CERT_REQUIRED"))
        {
            throw new FormatException("has a faulty value for 'ssl_cert_reqs': Throttle always verifies the server, whose authority SSL_CERT_FILE can name.");
        }

        if (url.Path.Length > 0)
        {
            settings.Insert(0, int.TryParse(url.Path, NumberStyles.None, CultureInfo.InvariantCulture, out _)
                ? new("db", url.Path)
                : throw new FormatException("is a URL whose path is not the number of a database."));
        }

        // As for redis-cli, a single text before the host is the password.
        var (user, password) = url.Login is [var name, var secret] ? (name, secret) : ("", url.Login.FirstOrDefault() ?? "");
        (user, password) = (Take("username") ?? user, Take("password") ?? password);
        settings = settings.ConvertAll(one => one.Name == "db" ? one with { Name = "defaultDatabase" } : one);
        settings.ForEach(Check);

        var options = settings.Count == 0 ? new() : ConfigurationOptions.Parse(string.Join(',', settings.Select(one => $"{one.Name}={one.Value}")));
        options.User = user is "" or "default" ? options.User : user;
        options.Password = password.Length == 0 ? options.Password : password;
        options.Ssl |= url.Scheme is "rediss" or "valkeys";
        foreach (var (host, port) in url.Hosts.Where(host => ConnectionSetting.IsHost(host.Name)).Distinct())
        {
            options.EndPoints.Add(IPAddress.TryParse(host, out var address) ? new IPEndPoint(address, port ?? UrlPort) : new DnsEndPoint(host, port ?? UrlPort));
        }

        return new(options, options.EndPoints);

        string? Take(string parameter)
        {
            var value = settings.FindLast(one => one.Name == parameter)?.Value;
            settings.RemoveAll(one => one.Name == parameter);
            return value;
        }
    }

    /// <summary>Lets the client read one option. Its own messages quote values.</summary>
    private static void Check(ConnectionSetting setting)
    {
        var text = $"{setting.Name}={setting.Value}";
        if (setting.Name.Length == 0 || setting.Name.Contains(',', StringComparison.Ordinal))
        {
            throw setting.Unknown;
        }

        if (!IsRead(text, ignoresUnknown: false))
        {
            throw IsRead(text, ignoresUnknown: true) ? setting.Unknown : setting.Faulty;
        }
    }

    private static bool IsRead(string text, bool ignoresUnknown)
    {
        try
        {
            return ConfigurationOptions.Parse(text, ignoresUnknown).EndPoints.Count == 0;
        }
        catch (Exception e) when (e is ArgumentException or FormatException or OverflowException)
        {
            return false;
        }
    }

    // The client takes any text for a host name. An exclamation mark starts the path of a socket.
    private static bool IsServer(string text) =>
        EndPointCollection.TryParse(text) is { } server && (server is not DnsEndPoint dns || ConnectionSetting.IsHost(dns.Host));

    private static string NameOf(EndPoint server) => server switch
    {
        DnsEndPoint { Port: 0 } dns => dns.Host,
        DnsEndPoint dns => FormattableString.Invariant($"{dns.Host}:{dns.Port}"),
        IPEndPoint { Port: 0 } ip => $"{ip.Address}",
        _ => $"{server}",
    };
}
