using System.CommandLine;
using Throttle.Core;
using Throttle.Persistence.Redis;
using Throttle.Silo.Backups;
using Throttle.Silo.Stores;

namespace Throttle.Cli.Data;

/// <summary>The options that name a store. They and their variables are those of the server.</summary>
internal sealed class StoreArguments
{
    private const string VariableStart = "THROTTLE_Cluster__";

    private readonly Terminal _terminal;
    private readonly Option<string?> _data = new("--data") { Description = "The data folder.", HelpName = "FOLDER" };
    private readonly Option<string?> _redis = new("--redis") { Description = $"The Redis server. The variable {VariableStart}Redis keeps a password off the command line.", HelpName = "CONNECTION" };
    private readonly Option<string?> _postgres = new("--postgres") { Description = $"The PostgreSQL database, or the variable {VariableStart}Postgres.", HelpName = "CONNECTION" };
    private readonly Option<string?> _redisFile = new("--redis-file") { Description = "A file that contains the value of --redis.", HelpName = "FILE" };
    private readonly Option<string?> _postgresFile = new("--postgres-file") { Description = "A file that contains the value of --postgres.", HelpName = "FILE" };
    private readonly Option<string?> _service = new("--service-id") { Description = "The service id of the cluster; throttle by default.", HelpName = "NAME" };

    /// <summary>Adds the options to a command.</summary>
    public StoreArguments(Terminal terminal, Command command)
    {
        _terminal = terminal;
        Array.ForEach([_data, _redis, _redisFile, _postgres, _postgresFile, _service], option => command.Add(option));
    }

    /// <summary>Returns the store that the user has named.</summary>
    public OfflineStore Read(ParseResult result)
    {
        var given = (result.GetValue(_data), Secret(result.GetValue(_redis), result.GetValue(_redisFile)), Secret(result.GetValue(_postgres), result.GetValue(_postgresFile)));
        var service = result.GetValue(_service) ?? Variable("ServiceId") ?? "throttle";
        if (service.Length is 0 or > 100 || !service.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-'))
        {
            throw new CliException($"--service-id is '{Tables.Printable(service)}'; use 1 to 100 letters, digits, '.', '_' or '-'.");
        }

        try
        {
            return (given is (null, null, null) ? (Variable("Data"), SecretVariable("Redis"), SecretVariable("Postgres")) : given) switch
            {
                ({ } folder, null, null) when Passwords.IsConnection(folder) =>
                    throw new CliException("--data is a connection string, not a folder; use --redis or --postgres."),
                ({ Length: > 0 } folder, null, null) => new(folder),
                (null, { } redis, null) => new(null, RedisAddress.Parse(redis), service),
                (null, null, { } postgres) => new(null, PostgresAddress.Parse(postgres), service),
                _ => throw new CliException("Name one store, with --data, --redis or --postgres."),
            };
        }
        catch (FormatException e)
        {
            throw new CliException($"The connection string {e.Message}");
        }
    }

    private string? Secret(string? value, string? file) => file is null ? value
        : Passwords.IsConnection(file) ? throw new CliException("The name of the file is a connection string; use --redis or --postgres for it.")
        : value is null ? _terminal.ReadText(file).Trim()
        : throw new CliException("A connection string and its file are both given; use one of them.");

    private string? SecretVariable(string name) => Secret(Variable(name), Variable($"{name}File"));

    private string? Variable(string name) => _terminal.Variable(VariableStart + name) is { Length: > 0 } value ? value : null;
}
