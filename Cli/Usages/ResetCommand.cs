using System.CommandLine;
using Throttle.Cli.Nodes;

namespace Throttle.Cli.Usages;

/// <summary><c>throttle reset</c></summary>
internal static class ResetCommand
{
    /// <summary>The command with its options.</summary>
    public static Command Create(Terminal terminal)
    {
        var rule = new Argument<string>("RULE") { Description = "The id of the rule." };
        var key = new Argument<string>("KEY") { Description = "The key; '' for a rule without a key." };
        var reason = new Option<string?>("--reason") { Description = "The reason, for the audit log.", HelpName = "TEXT" };
        var server = new ServerArguments(terminal, ServerArguments.TokenToEdit);
        var command = new Command("reset", "Make a key new: it gets all its permits at once, and loses a prepaid balance.") { rule, key, reason };
        server.AddTo(command);
        command.SetAction(async (result, cancellationToken) =>
        {
            using var node = server.Connect(result);
            var isReset = await node.ResetAsync(
                result.GetRequiredValue(rule), result.GetRequiredValue(key), result.GetValue(reason), cancellationToken).ConfigureAwait(false);
            terminal.Output.WriteLine(isReset ? "The key starts anew: its counted use and any prepaid balance are gone." : "The key had nothing to reset.");
            return ExitCodes.Success;
        });
        return command;
    }
}
