using System.Data.Common;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Npgsql;
using Throttle.Grains.Stores;

namespace Throttle.Silo.Stores;

/// <summary>Reads a connection string of Npgsql, or a <c>postgres://</c> URL. Both verify the server at least as psql would.</summary>
internal sealed class PostgresAddress : StoreAddress
{
    public const string Example = "a connection string such as Host=10.0.0.5;Database=app;Username=throttle;Password=…, or a postgres:// URL";

    // A cancellation would wait for the server that has just timed out. Throttle leaves no state in a session, and a reset of it breaks PgBouncer.
    private const string Defaults =
        "Application Name=throttle;Timeout=5;Command Timeout=10;Cancellation Timeout=-1;Maximum Pool Size=10;GSS Encryption Mode=Disable;No Reset On Close=true";

    private const string SystemRoots = "system";
    private const string LeastProtocol = "ssl_min_protocol_version";

    private PostgresAddress(NpgsqlConnectionStringBuilder settings)
        : base($"PostgreSQL at {settings.Host}{(settings.Host.AsSpan().ContainsAny(':', ',') ? "" : FormattableString.Invariant($":{settings.Port}"))}") =>
        Settings = settings;

    public NpgsqlConnectionStringBuilder Settings { get; }

    /// <summary>Whether the server must speak TLS 1.3.</summary>
    public bool NeedsTls13 { get; private init; }

    /// <summary>Reads a text together with the variables of this process.</summary>
    /// <exception cref="FormatException">The text is faulty. The message continues a sentence that starts with the option's name.</exception>
    public static PostgresAddress Parse(string text) => Parse(text, Environment.GetEnvironmentVariable);

    /// <inheritdoc cref="Parse(string)"/>
    public static PostgresAddress Parse(string text, Func<string, string?> variable)
    {
        var given = StoreUrl.Read(text, "postgres", "postgresql") is { } url ? LibpqParameters.Of(url) : KeywordsOf(text);
        var defaults = LibpqParameters.Variables.Select(one => new ConnectionSetting(one.Parameter, variable(one.Variable) ?? "")).Where(one => one.Value.Length > 0);
        var (all, settings) = (defaults.Concat(given).ToList(), new NpgsqlConnectionStringBuilder(Defaults));
        foreach (var setting in all.Where(one => one.Name != LeastProtocol))
        {
            Set(settings, setting);
        }

        // Every statement names its schema, and a pooler refuses a search path.
        (settings.SearchPath, settings.TargetSessionAttributes) = (null, null);
        var home = variable(OperatingSystem.IsWindows() ? "APPDATA" : "HOME") ?? "";
        settings.SslMode = ModeOf(settings, Path.Combine(home, OperatingSystem.IsWindows() ? "postgresql" : ".postgresql"));
        return settings.Host is { Length: > 0 } hosts && Array.TrueForAll(hosts.Split(',', StringSplitOptions.TrimEntries), IsServer)
            ? new(settings) { NeedsTls13 = AsksForTls13(all.FindLast(one => one.Name == LeastProtocol)) }
            : throw new FormatException($"names no server, or separates its keywords by spaces instead of semicolons; use {Example}.");
    }

    /// <summary>Creates a pool of connections.</summary>
    public NpgsqlDataSource CreatePool()
    {
        var pool = new NpgsqlDataSourceBuilder(Settings.ConnectionString);
        if (Settings.RootCertificate == SystemRoots)
        {
            using var roots = new X509Store(StoreName.Root, StoreLocation.LocalMachine, OpenFlags.ReadOnly);
            pool.UseRootCertificates(roots.Certificates);
        }

#pragma warning disable CA5398 // The user has named the protocol.
        return pool.UseSslClientAuthenticationOptionsCallback(tls => tls.EnabledSslProtocols = NeedsTls13 ? SslProtocols.Tls13 : SslProtocols.None).Build();
#pragma warning restore CA5398
    }

    private static List<ConnectionSetting> KeywordsOf(string text)
    {
        try
        {
            var read = new DbConnectionStringBuilder { ConnectionString = text };
            return [.. ConnectionSetting.Of([.. read.Keys.Cast<string>().Select(key => (key, $"{read[key]}"))])];
        }
        catch (ArgumentException)
        {
            throw new FormatException($"cannot be read; use {Example}.");
        }
    }

    private static void Set(NpgsqlConnectionStringBuilder settings, ConnectionSetting setting)
    {
        if (LibpqParameters.Translate(setting.Name, setting.Value) is not var (keyword, value))
        {
            return;
        }

        var isKnown = settings.ContainsKey(keyword);
        try
        {
            settings[keyword] = value;
        }
        catch (Exception e) when (e is ArgumentException or FormatException or OverflowException or KeyNotFoundException)
        {
            // Npgsql's message can quote a part of the password.
            throw isKnown ? setting.Faulty : setting.Unknown;
        }
    }

    /// <summary>Returns the mode in which Npgsql verifies what libpq verifies.</summary>
    /// <param name="settings">The settings as they were given.</param>
    /// <param name="folder">The folder in which both look for files that nobody has named.</param>
    private static SslMode ModeOf(NpgsqlConnectionStringBuilder settings, string folder)
    {
        var hasOwnRoots = File.Exists(settings.RootCertificate ?? Path.Combine(folder, "root.crt"));
        var mode = settings.SslMode switch
        {
            _ when settings.RootCertificate == SystemRoots => SslMode.VerifyFull,
            SslMode.Require when hasOwnRoots => SslMode.VerifyCA,

            // Anybody can get some certificate from one of the system's authorities, so only the name proves anything then.
            SslMode.VerifyCA when !hasOwnRoots => SslMode.VerifyFull,
            var other => other,
        };
        return mode >= SslMode.VerifyCA && File.Exists(Path.Combine(folder, "root.crl"))
            ? throw new FormatException($"would ignore the revoked certificates in '{Path.Combine(folder, "root.crl")}', because Throttle does not support such lists.")
            : mode;
    }

    // The operating system refuses anything before TLS 1.2.
    private static bool AsksForTls13(ConnectionSetting? least) => least?.Value.ToUpperInvariant() switch
    {
        "TLSV1.3" => true,
        null or "" or "TLSV1" or "TLSV1.1" or "TLSV1.2" => false,
        _ => throw least.Faulty,
    };

    // A slash or an at sign starts the name of a socket.
    private static bool IsServer(string text)
    {
        var host = text.LastIndexOf(':') is > 0 and var colon && ushort.TryParse(text.AsSpan(colon + 1), provider: null, out _) ? text[..colon] : text;
        return ConnectionSetting.IsHost(text) || ConnectionSetting.IsHost(host.TrimStart('@')) || (Path.IsPathRooted(host) && !host.AsSpan().ContainsAny('=', '@'));
    }
}
