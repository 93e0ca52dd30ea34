using Npgsql;
using Throttle.Core;
using Throttle.Grains.Stores;
using Throttle.Persistence.Redis;
using Throttle.Silo.Stores;

namespace Throttle.Tests.Cluster.Stores;

/// <summary>The connection strings that providers hand out, and those that people mistype.</summary>
public sealed class StoreAddressTests
{
    [Theory]
    [InlineData("redis://default:p%40s,s@db:6543", null, false, null, "db:6543")]
    [InlineData("REDISS://ann:p@s,s@db/3", "ann", true, 3, "db:6379")]
    [InlineData("valkeys://:p%40s%2Cs@[::1]:7000/?ssl_cert_reqs=required", null, true, null, "[::1]:7000")]
    [InlineData("redis://p%40s,s@a:1,b:2?db=2&connectTimeout=9000", null, false, 2, "a:1, b:2")]
    [InlineData("redis://10.0.0.5?username=ann&password=p@s,s&ssl=true", "ann", true, null, "10.0.0.5:6379")]
    public void RedisUrl_InEachForm_IsRead(string text, string? user, bool hasTls, int? database, string servers)
    {
        var address = RedisAddress.Parse(text);

        Assert.Equal((user, "p@s,s", hasTls, database), (address.Options.User, address.Options.Password, address.Options.Ssl, address.Options.DefaultDatabase));
        Assert.Equal($"Redis at {servers}", address.ToString());
    }

    [Theory]
    [InlineData("postgres://ann:p%40s%3Bs@db:6543/app?sslmode=verify-full&connect_timeout=7", "db:6543")]
    [InlineData("postgresql://db:6543?user=ann&password=p@s;s&dbname=app&sslmode=verify-full&connect_timeout=7&channel_binding=require", "db:6543")]
    [InlineData("Host=db;Port=6543;Username=ann;Password='p@s;s';Database=app;SSL Mode=VerifyFull;Timeout=7;Search Path=throttle", "db:6543")]
    [InlineData("postgres://ann:p@s;s@a:1,[::1]/app?sslrootcert=system&connect_timeout=7&target_session_attrs=read-write&keepalives=1", "a:1,[::1]:5432")]
    [InlineData("postgres://ann:p@s;s@/app?host=a,b&port=9&sslmode=verify-ca&connect_timeout=7&keepalives_idle=30&require_auth=scram-sha-256", "a:9,b:9")]
    [InlineData("postgres://ann:p@s;s@/app?host=/run/postgresql&sslmode=verify-full&connect_timeout=7&gssencmode=disable", "/run/postgresql:5432")]
    [InlineData("postgres://ann:p@s;s@%2Frun%2Fpg:7/app?sslmode=verify-full&connect_timeout=7&options=endpoint%3Dep-1&sslnegotiation=direct", "/run/pg:7")]
    public void PostgresAddress_InEachForm_IsRead(string text, string servers)
    {
        var address = PostgresAddress.Parse(text, _ => null);
        var read = address.Settings;

        Assert.Equal(("ann", "p@s;s", "app", SslMode.VerifyFull, 7), (read.Username, read.Password, read.Database, read.SslMode, read.Timeout));
        Assert.Equal(($"PostgreSQL at {servers}", null), (address.ToString(), read.SearchPath));
        address.CreatePool().Dispose();
    }

    [Theory]
    [InlineData("postgres://db", "", SslMode.Prefer)]
    [InlineData("postgres://db?sslmode=require", "", SslMode.Require)]
    [InlineData("postgres://db?ssl=true", "", SslMode.Require)]
    [InlineData("postgres://db", "PGREQUIRESSL=1", SslMode.Require)]
    [InlineData("postgres://db?sslmode=require&sslrootcert=FOLDER/.postgresql/root.crt", "", SslMode.VerifyCA)]
    [InlineData("Host=db;SSL Mode=Require;Root Certificate=FOLDER/.postgresql/root.crt", "", SslMode.VerifyCA)]
    [InlineData("postgres://db?sslmode=require", "PGSSLROOTCERT=FOLDER/.postgresql/root.crt", SslMode.VerifyCA)]
    [InlineData("postgres://db?sslmode=require", "HOME=FOLDER", SslMode.VerifyCA)]
    [InlineData("postgres://db", "PGSSLMODE=verify-full", SslMode.VerifyFull)]
    [InlineData("Host=db", "PGSSLMODE=verify-full", SslMode.VerifyFull)]
    [InlineData("postgres://db", "PGSSLROOTCERT=system", SslMode.VerifyFull)]
    [InlineData("postgres://db?sslmode=disable", "PGSSLMODE=verify-full", SslMode.Disable)]
    public void PostgresAddress_WithTls_VerifiesWhatPsqlVerifies(string text, string variable, SslMode expected)
    {
        using var folder = new TempFolder();
        Directory.CreateDirectory(folder.PathOf(".postgresql"));
        folder.Write(".postgresql/root.crt", "");
        var pair = variable.Replace("FOLDER", folder.Root, StringComparison.Ordinal).Split('=');

        var address = PostgresAddress.Parse(text.Replace("FOLDER", folder.Root, StringComparison.Ordinal), name => name == pair[0] ? pair[1] : null);

        Assert.Equal(expected, address.Settings.SslMode);
    }

    [Theory]
    [InlineData("postgres://ann:x@db/app?bouncer=true", "unknown parameter 'bouncer'")]
    [InlineData("postgres://db?sslmode=always", "faulty value for 'sslmode'")]
    [InlineData("postgres://db?ssl_min_protocol_version=2", "faulty value for 'ssl_min_protocol_version'")]
    [InlineData("postgres://db?sslcrl=revoked.pem", "'sslcrl'")]
    [InlineData("Host=db;Password=x;Port=1;Colour=red", "unknown parameter 'colour'")]
    [InlineData("redis://db?family=6", "unknown parameter 'family'")]
    [InlineData("rediss://db?ssl_cert_reqs=none", "faulty value for 'ssl_cert_reqs'")]
    [InlineData("db,colour=red,password=x", "unknown parameter 'colour'")]
    [InlineData("db,password=x,ssl=maybe", "faulty value for 'ssl'")]
    public void Address_WithAFaultyParameter_NamesIt(string text, string expected)
    {
        var fault = Assert.Throws<FormatException>(() => text[0] is 'p' or 'H' ? PostgresAddress.Parse(text, _ => null) : (StoreAddress)RedisAddress.Parse(text));

        Assert.Contains(expected, fault.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Address_Malformed_NeverShowsThePassword()
    {
        string[] forms =
        [
            "redis://ann:PW@db:6379/0", "rediss://:PW@db", "redis://db?password=PW", "redis:/ann:PW@db", "redis//ann:PW@db", "ann:PW@db:6379", "'redis://:PW@db'",
            "URL=redis://:PW@db", "redis-cli -u redis://:PW@db", "db:6379,password=PW", "password=PW,db", "db:6379;password=PW", "db:6379 password=PW",
            "postgres://ann:PW@db/app", "postgres://ann:PW@db:port/app", "postgres://db/app?password=PW", "jdbc:postgresql://db/app?password=PW",
            "Host=db;Password=PW", "Password=PW;Host=db", "Password=PW", "host=db password=PW", "Host=db,Password=PW", "Host=db;Password PW", "Host=ann:PW@db",
        ];
        string[] separators = ["", "/", "?", "#", "@", ":", ",", ";", "&", "=", " ", "'", "\"", "%", "\\", "[", "]", "\n"];
        var passwords = separators.SelectMany(first => separators.Select(second => $"s3cr{first}s3cr{second}s3cr"));
        Func<string, StoreAddress>[] readers = [RedisAddress.Parse, text => PostgresAddress.Parse(text, _ => null)];

        var leaks = forms.SelectMany(form => passwords.Select(password => form.Replace("PW", password, StringComparison.Ordinal)))
            .SelectMany(text => readers.Select(read => (Text: text, Shown: Show(read, text))))
            .Where(one => one.Shown.Contains("s3cr", StringComparison.OrdinalIgnoreCase));

        Assert.False(leaks.Any(), string.Join('\n', leaks.Take(20).Select(one => $"{one.Text} -> {one.Shown.Split('\n')[0]}")));

        static string Show(Func<string, StoreAddress> read, string text)
        {
            try
            {
                return read(text).ToString();
            }
            catch (FormatException e)
            {
                return e.ToString();
            }
        }
    }

    [Theory]
    [InlineData("'/a/redis:/ann:s3 c@r@db' does not exist.", "'/a/redis:/…@db' does not exist.")]
    [InlineData("role \"ann Password=s3cr\" does not exist", "role \"ann Password=…")]
    [InlineData("use password=…, or a redis:// URL; not ann@db", "use password=…, or a redis:// URL; not ann@db")]
    public void Message_ThatQuotesAConnectionString_HidesItsPassword(string message, string expected) => Assert.Equal(expected, Passwords.Hide(message));
}
