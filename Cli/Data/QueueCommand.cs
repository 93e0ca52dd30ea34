using System.CommandLine;
using Throttle.Cli.Nodes;

namespace Throttle.Cli.Data;

/// <summary><c>throttle queue</c></summary>
internal static class QueueCommand
{
    private const string RuleHelp = "A rule of the algorithm queue.";
    private const string KeyHelp = "The key; '' for a rule without a key.";

    /// <summary>The command with its subcommands.</summary>
    public static Command Create(Terminal terminal) => new("queue", "Show or clear a queue, and retry or delete all its dead letters.")
    {
        Show(terminal),
        ChangeFailed(terminal, new("retry-failed", "Deliver all dead letters of a key or a rule again."), "Retrying", yes: null),
        ChangeFailed(terminal, new("remove-failed", "Delete all dead letters of a key or a rule for good."), "Deleted", Yes()),
        Clear(terminal),
    };

    private static Command Show(Terminal terminal)
    {
        var rule = new Argument<string>("RULE") { Description = RuleHelp };
        var key = new Argument<string>("KEY") { Description = KeyHelp };
        var json = CommonOptions.Json("Write the server's answer.");
        var server = new ServerArguments(terminal, ServerArguments.TokenToRead);
        var command = new Command("show", "Show the length of a queue, and why it does not reach its drain.") { rule, key, json };
        server.AddTo(command);
        command.SetAction(async (result, cancellationToken) =>
        {
            using var node = server.Connect(result);
            var answer = await node.GetQueueAsync(result.GetRequiredValue(rule), result.GetRequiredValue(key), cancellationToken)
                .ConfigureAwait(false);
            if (result.GetValue(json))
            {
                terminal.Output.WriteLine(answer);
            }
            else
            {
                Write(terminal.Output, NodeAnswer.Read<Status>(answer));
            }

            return ExitCodes.Success;
        });
        return command;
    }

    private static void Write(TextWriter output, Status status)
    {
        output.WriteLine($"{Tables.Count(status.Length, "item")} in the queue, {Tables.Number(status.Delivering)} being delivered.");
        output.WriteLine($"{Tables.Count(status.Failed, "dead letter")}, {Tables.Number(status.Retrying)} being retried.");
        if (status.Head?.Error is { } error)
        {
            output.WriteLine($"Last error: {Tables.Printable(error)}");
        }

        if (status.Warning is { } warning)
        {
            output.WriteLine($"Warning: {Tables.Printable(warning)}");
        }
    }

    /// <summary>Completes a command about dead letters. Its name is also the end of its route.</summary>
    private static Command ChangeFailed(Terminal terminal, Command command, string verb, Option<bool>? yes)
    {
        var rule = new Argument<string>("RULE") { Description = RuleHelp };
        var key = new Argument<string?>("KEY") { Description = KeyHelp, Arity = ArgumentArity.ZeroOrOne };
        var allKeys = new Option<bool>("--all-keys") { Description = "All keys of the rule, instead of KEY." };
        var reason = Reason();
        var server = new ServerArguments(terminal, ServerArguments.TokenToEdit);
        command.Add(rule);
        command.Add(key);
        command.Add(allKeys);
        command.Add(reason);
        if (yes is not null)
        {
            command.Add(yes);
        }

        server.AddTo(command);
        command.SetAction(async (result, cancellationToken) =>
        {
            var hasKey = result.GetValue(key) is not null;
            if (hasKey == result.GetValue(allKeys))
            {
                throw new CliException("Give either KEY or --all-keys.");
            }

            CheckConfirmed(result, yes);
            using var node = server.Connect(result).ForScans();
            var count = await node.ChangeWorkAsync(
                command.Name, result.GetRequiredValue(rule), result.GetValue(key), result.GetValue(reason), cancellationToken)
                .ConfigureAwait(false);
            terminal.Output.WriteLine($"{verb} {Tables.Count(count, "dead letter")}.");
            return ExitCodes.Success;
        });
        return command;
    }

    private static Command Clear(Terminal terminal)
    {
        var rule = new Argument<string>("RULE") { Description = RuleHelp };
        var key = new Argument<string>("KEY") { Description = KeyHelp };
        var reason = Reason();
        var yes = Yes();
        var server = new ServerArguments(terminal, ServerArguments.TokenToEdit);
        var command = new Command("clear", "Cancel all waiting work of a key for good. Its dead letters stay.") { rule, key, reason, yes };
        server.AddTo(command);
        command.SetAction(async (result, cancellationToken) =>
        {
            CheckConfirmed(result, yes);
            using var node = server.Connect(result).ForScans();
            var count = await node.ChangeWorkAsync(
                "clear-queue", result.GetRequiredValue(rule), result.GetRequiredValue(key), result.GetValue(reason), cancellationToken)
                .ConfigureAwait(false);
            terminal.Output.WriteLine($"Cancelled {Tables.Count(count, "item")}.");
            return ExitCodes.Success;
        });
        return command;
    }

    private static void CheckConfirmed(ParseResult result, Option<bool>? yes)
    {
        if (yes is not null && !result.GetValue(yes))
        {
            throw new CliException("This deletes work for good, so it needs --yes.");
        }
    }

    private static Option<bool> Yes() => new("--yes") { Description = "Confirm the deletion. Without it, nothing changes." };

    private static Option<string?> Reason() => new("--reason") { Description = "The reason, for the audit log.", HelpName = "TEXT" };

    private sealed record Status(int Length, int Failed, Head? Head, int Delivering = 0, int Retrying = 0, string? Warning = null);

    private sealed record Head(string? Error = null);
}
