using System.CommandLine;
using System.CommandLine.Invocation;
using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Throttle.Core;
using Throttle.Server.Hosting;

namespace Throttle.Server;

/// <summary>The command that runs a server. It has one command-line option for each option of the server.</summary>
public static class ServeCommand
{
    /// <summary>The command's name.</summary>
    public const string Name = "serve";

    private const string Help =
        "Run a server. SIGTERM and Ctrl+C stop it after requests in flight have finished. Options can also be set in a file or in the environment; "
        + "'throttle settings' says how.";

    /// <summary>Runs a program whose only command is this one.</summary>
    /// <param name="args">The command line.</param>
    /// <param name="output">Standard output.</param>
    /// <param name="error">Standard error. Each fault is one line.</param>
    /// <param name="cancellationToken">Stops the server.</param>
    /// <param name="engines">The available engines, see <see cref="ServerBuilder"/>.</param>
    /// <returns>The exit code: 0, or 1 if the server could not start.</returns>
    public static async Task<int> RunAsync(
        IReadOnlyList<string> args, TextWriter output, TextWriter error, CancellationToken cancellationToken = default, params IReadOnlyList<IEngine> engines)
    {
        ArgumentNullException.ThrowIfNull(error);
        var root = new RootCommand(Help);
        Complete(root, () => engines, output, error, ownsProcess: false);
        var parsed = root.Parse(args);
        if (parsed.Action is ParseErrorAction)
        {
            var faults = parsed.Errors.Select(fault => fault.Message.ReplaceLineEndings(" ")).Distinct(StringComparer.Ordinal);
            var words = parsed.Tokens.Select(token => token.Value);
            error.WriteLine($"throttle: {Passwords.Hide(string.Join(' ', faults), words, parsed.UnmatchedTokens)} See --help.");
            return 1;
        }

        var invocation = new InvocationConfiguration
        {
            Output = output,
            Error = error,
            EnableDefaultExceptionHandler = false,

            // The server handles the signals itself, and finishes its requests first.
            ProcessTerminationTimeout = null,
        };
        return await parsed.InvokeAsync(invocation, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Creates the command for a program that also has others.</summary>
    /// <param name="engines">Creates the available engines.</param>
    /// <param name="output">Standard output.</param>
    /// <param name="error">Standard error. Each fault is one line.</param>
    /// <param name="ownsProcess">
    /// Whether the process runs nothing but this command. An engine may then change how the process uses its threads, and a stop that overruns its time
    /// ends the process.
    /// </param>
    public static Command Create(Func<IReadOnlyList<IEngine>> engines, TextWriter output, TextWriter error, bool ownsProcess = false)
    {
        var command = new Command(Name, Help);
        Complete(command, engines, output, error, ownsProcess);
        return command;
    }

    private static void Complete(Command command, Func<IReadOnlyList<IEngine>> engines, TextWriter output, TextWriter error, bool ownsProcess)
    {
        // The values are checked later, together with those from the file and the environment.
        var shown = new ServerBuilder(engines()).Table.All;
        var options = shown.Concat(new OldSettings(shown).Flags).Select(option => (Server: option, CommandLine: OptionOf(option, !shown.Contains(option)))).ToList();
        options.ForEach(option => command.Add(option.CommandLine));
        command.SetAction((result, cancellationToken) =>
        {
            var given = options
                .Where(option => result.GetResult(option.CommandLine) is { Implicit: false })
                .ToDictionary(
                    option => option.Server.Key,
                    option => result.GetResult(option.CommandLine)!.Tokens is { Count: > 0 } tokens ? string.Join(';', tokens.Select(token => token.Value)) : option.Server.Implied,
                    StringComparer.Ordinal);
            return RunAsync(new ServerBuilder(engines()), given, output, error, ownsProcess, cancellationToken);
        });
    }

    private static Option<string[]> OptionOf(ServerOption option, bool isHidden) => new(option.Name, option.Alias is { } alias ? [alias] : [])
    {
        Description = $"{option.Effect}{(option.Default.Length == 0 ? "" : $" [default: {option.Default}]")} ({option.Key})",
        Hidden = isHidden,
        HelpName = option.HelpName,
        AllowMultipleArgumentsPerToken = option.TakesMany,
        CustomParser = found => [.. found.Tokens.Select(token => token.Value)],
        Arity = option.TakesMany ? ArgumentArity.OneOrMore : option.Implied is not null ? ArgumentArity.ZeroOrOne : ArgumentArity.ExactlyOne,
    };

    private static async Task<int> RunAsync(
        ServerBuilder builder, IReadOnlyDictionary<string, string?> given, TextWriter output, TextWriter error, bool ownsProcess, CancellationToken cancellationToken)
    {
        try
        {
            builder.Bind(AppContext.BaseDirectory, given);
            if (ownsProcess)
            {
                builder.PrepareProcess();
            }

            var exitCode = await ServeAsync(builder, output, error, ownsProcess, cancellationToken).ConfigureAwait(false);
            if (exitCode == 0)
            {
                // Only now, because the server's disposal still writes the rule file and the log.
                Print(builder, output, "Stopped.");
            }

            return exitCode;
        }
        catch (ServerStartException e)
        {
            return Fail(builder, error, e.Faults);
        }
        catch (OperationCanceledException)
        {
            return Fail(builder, error, [ServerStartException.Stopped]);
        }
        catch (Exception e)
        {
            return Fail(builder, error, [$"unexpected error ({e.GetType().Name}): {Errors.FirstLine(e)}"]);
        }
    }

    /// <returns>The exit code.</returns>
    private static async Task<int> ServeAsync(
        ServerBuilder builder, TextWriter output, TextWriter error, bool ownsProcess, CancellationToken cancellationToken)
    {
        await using var server = await builder.StartAsync(sentence => Print(builder, error, sentence), cancellationToken)
            .ConfigureAwait(false);
        using var banner = new StringWriter(CultureInfo.InvariantCulture) { NewLine = output.NewLine };
        server.Show(banner);
        Print(builder, output, banner.ToString().TrimEnd());
        output.Flush();
        using var stop = cancellationToken.Register(() => _ = server.StopAsync(CancellationToken.None));
        return await WaitForStopAsync(builder, server, error, ownsProcess).ConfigureAwait(false);
    }

    /// <returns>The exit code.</returns>
    private static async Task<int> WaitForStopAsync(
        ServerBuilder builder, ThrottleServer server, TextWriter error, bool ownsProcess)
    {
        var stopped = server.WaitForShutdownAsync(CancellationToken.None);
        if (ownsProcess && !await server.StopsInTimeAsync(stopped).ConfigureAwait(false))
        {
            // Disposing of the server would wait for the stop.
            Environment.Exit(Fail(builder, error, [StopTime.Overrun]));
        }

        await stopped.ConfigureAwait(false);
        if (server.Services.GetService<IStopResult>()?.Fault is { } fault)
        {
            return Fail(builder, error, [fault]);
        }

        return 0;
    }

    /// <summary>Follows the log's format, because a container's two output streams end up in one log.</summary>
    private static void Print(ServerBuilder builder, TextWriter to, string text, LogLevel level = LogLevel.Information) =>
        to.WriteLine(builder.LogsJson ? LogFormat.ToJson(level, text) : text);

    private static int Fail(ServerBuilder builder, TextWriter error, IReadOnlyList<string> faults)
    {
        foreach (var fault in faults)
        {
            Print(builder, error, $"throttle: {Passwords.Hide(fault)}", LogLevel.Critical);
        }

        return 1;
    }
}
