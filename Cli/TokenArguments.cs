using System.CommandLine;
using Throttle.Server.Hosting;

namespace Throttle.Cli;

/// <summary>The options for the token that a command sends to a server: the token, or a file with it.</summary>
internal sealed class TokenArguments
{
    /// <summary>The environment variable that takes the place of both.</summary>
    public const string Variable = "THROTTLE_TOKEN";

    private readonly Option<string?> _token;
    private readonly Option<string?> _file;

    // The name of --token before version 0.1.0. The help would show an alias.
    private readonly Option<string?> _oldToken = new("--admin-token") { Hidden = true };

    /// <summary>Creates the options. The text describes the first one.</summary>
    public TokenArguments(string description)
    {
        _token = new Option<string?>("--token") { Description = $"{description} Prefer the variable {Variable} or a file: other users of this machine can see options.", HelpName = "TOKEN" };
        _file = new Option<string?>("--token-file") { Description = "A file with that token.", HelpName = "FILE" };
    }

    /// <summary>Adds both options to a command, which rejects them together.</summary>
    public void AddTo(Command command)
    {
        command.Add(_token);
        command.Add(_file);
        command.Add(_oldToken);
        CommonOptions.RejectBoth(command, _token, _file);
        CommonOptions.RejectBoth(command, _oldToken, _token);
        CommonOptions.RejectBoth(command, _oldToken, _file);
    }

    /// <summary>The file; null where none was named.</summary>
    public string? File(ParseResult result) => result.GetValue(_file);

    /// <summary>The token as it was given, or that of the variable; null where there is neither, or where a file was named.</summary>
    public string? Given(ParseResult result, Terminal terminal) => File(result) is not null ? null
        : result.GetValue(_token) ?? result.GetValue(_oldToken) ?? (terminal.Variable(Variable) is { Length: > 0 } variable ? variable : null);

    /// <summary>The token from wherever it was given; null where it was not.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    /// <exception cref="ArgumentException">The file holds no token.</exception>
    public string? Read(ParseResult result, Terminal terminal) => File(result) is { } file ? AdminTokenFile.Read(file) : Given(result, terminal);
}
