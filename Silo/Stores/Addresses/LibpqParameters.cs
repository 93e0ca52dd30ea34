using System.Globalization;
using Throttle.Grains.Stores;

namespace Throttle.Silo.Stores;

/// <summary>Translates the parameters of libpq, which a <c>postgres://</c> URL has, into the keywords of Npgsql.</summary>
internal static class LibpqParameters
{
    /// <summary>The variables that make libpq's connections safer, and that Npgsql does not read. A parameter wins over its variable.</summary>
    public static IReadOnlyList<(string Variable, string Parameter)> Variables { get; } =
    [
        ("PGREQUIRESSL", "requiressl"), ("PGSSLMODE", "sslmode"), ("PGSSLROOTCERT", "sslrootcert"), ("PGSSLCRL", "sslcrl"), ("PGSSLCRLDIR", "sslcrldir"),
        ("PGSSLMINPROTOCOLVERSION", "ssl_min_protocol_version"), ("PGCHANNELBINDING", "channel_binding"), ("PGGSSENCMODE", "gssencmode"),
    ];

    /// <summary>Returns the parameters that a URL stands for. Those of its query come last, and so win.</summary>
    /// <exception cref="FormatException">The numbers of hosts and ports differ.</exception>
    public static IEnumerable<ConnectionSetting> Of(StoreUrl url)
    {
        var hosts = (Find("host") ?? Find("hostaddr"))?.Split(',') ?? [.. url.Hosts.Select(host => host.Name)];
        var ports = Find("port")?.Split(',') ?? [.. url.Hosts.Select(host => host.Port?.ToString(CultureInfo.InvariantCulture) ?? "").DefaultIfEmpty("")];
        if ((ports.Length != 1 && ports.Length != hosts.Length) || (Find("host") is not null && Find("hostaddr") is not null))
        {
            throw new FormatException("needs either 'host' or 'hostaddr', with one port for all hosts or one for each.");
        }

        (string Name, string? Value)[] parts =
        [
            ("host", hosts.Length == 1 ? hosts[0] : string.Join(',', hosts.Select((host, i) => WithPort(host, ports[ports.Length == 1 ? 0 : i])))),
            ("port", hosts.Length == 1 ? ports[0] : null),
            ("user", url.Login.ElementAtOrDefault(0)),
            ("password", url.Login.ElementAtOrDefault(1)),
            ("dbname", url.Path),
        ];
        return parts.Where(part => part.Value is { Length: > 0 }).Select(part => new ConnectionSetting(part.Name, part.Value!))
            .Concat(url.Parameters.Where(one => one.Name is not ("host" or "hostaddr" or "port")));

        string? Find(string name) => Array.FindLast(url.Parameters, one => one.Name == name)?.Value;
    }

    /// <summary>Returns the keyword and the value for Npgsql; null if the parameter has no effect on Throttle.</summary>
    /// <exception cref="FormatException">Throttle cannot do what the parameter asks for.</exception>
    public static (string Keyword, string Value)? Translate(string name, string value) => name switch
    {
        "user" => ("Username", value),
        "dbname" => ("Database", value),
        "connect_timeout" => ("Timeout", value),
        "sslrootcert" => ("Root Certificate", value),
        "sslcert" => ("SSL Certificate", value),
        "sslmode" => ("SSL Mode", value.Replace("-", "", StringComparison.Ordinal)),
        "ssl" when value == "true" => ("SSL Mode", "Require"),
        "requiressl" => value.StartsWith('1') ? ("SSL Mode", "Require") : null,
        "require_auth" => ("Require Auth", string.Join(',', value.Split(',').Select(MethodOf))),
        "gssencmode" => ("GSS Encryption Mode", value),
        "krbsrvname" => ("Kerberos Service Name", value),
        "keepalives" => ("TCP Keepalive", value == "0" ? "false" : "true"),
        "keepalives_idle" => ("TCP Keepalive Time", value),
        "keepalives_interval" => ("TCP Keepalive Interval", value),

        // Throttle looks for the primary, probes its connections itself, and has a name.
        "target_session_attrs" or "load_balance_hosts" or "keepalives_count" or "tcp_user_timeout" or "fallback_application_name" => null,
        "sslsni" or "sslcompression" or "ssl_max_protocol_version" => null,

        // Hosted poolers add these for other clients. Throttle needs no special mode behind a pooler.
        "pgbouncer" or "supa" or "connection_limit" or "pool_timeout" => null,

        // To ignore one of these would trust a server that psql refuses.
        "sslcrl" or "sslcrldir" or "requirepeer" or "service" => throw new FormatException($"asks for '{name}', which Throttle does not support."),
        _ => (name.Replace('_', ' '), value),
    };

    private static string MethodOf(string method) => (method.StartsWith('!') ? "!" : "") + method.TrimStart('!') switch
    {
        "scram-sha-256" => "ScramSHA256",
        "password" => "Password",
        "none" => "None",
        "md5" or "gss" or "sspi" => method.TrimStart('!').ToUpperInvariant(),
        var other => other,
    };

    private static string WithPort(string host, string port) =>
        $"{(host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host)}:{(port.Length == 0 ? "5432" : port)}";
}
