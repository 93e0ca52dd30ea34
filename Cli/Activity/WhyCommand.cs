using System.CommandLine;
using Spectre.Console;
using Throttle.Cli.Nodes;

namespace Throttle.Cli.Activity;

/// <summary><c>throttle why</c></summary>
internal static class WhyCommand
{
    private const int MostDecisions = 10;

    /// <summary>The command with its options.</summary>
    public static Command Create(Terminal terminal)
    {
        var key = new Argument<string>("KEY") { Description = "The key, such as the name of a user; '' for a rule without a key." };
        var rule = new Option<string?>("--rule") { Description = "Only this rule. By default, all rules that the key has used are shown.", HelpName = "RULE" };
        var plan = new Option<string?>("--plan")
        {
            Description = "The plan to assume under rules with plans. By default, that of the key's last request.",
            HelpName = "PLAN",
        };
        var server = new ServerArguments(terminal, ServerArguments.TokenToRead);
        var json = CommonOptions.Json("Write the server's answers as JSON, one on each line.");
        var command = new Command("why", "Show why a key is refused or allowed, with its last decisions. This takes no permits.")
        {
            key, rule, plan, json,
        };
        server.AddTo(command);
        command.SetAction(async (result, cancellationToken) =>
        {
            using var node = server.Connect(result);
            var name = result.GetValue(key)!;
            var isJson = result.GetValue(json);
            await (result.GetValue(rule) is { } one
                ? ExplainAsync(terminal, node, new(one, name), result.GetValue(plan), isJson, cancellationToken)
                : ExplainAllAsync(terminal, node, name, result.GetValue(plan), isJson, cancellationToken)).ConfigureAwait(false);
            return ExitCodes.Success;
        });
        return command;
    }

    private static async Task ExplainAllAsync(
        Terminal terminal, NodeClient node, string key, string? plan, bool isJson, CancellationToken cancellationToken)
    {
        var search = NodeAnswer.Read<NodeSearch>(await node.SearchAsync(key, cancellationToken).ConfigureAwait(false));
        foreach (var found in search.Keys)
        {
            if (found.Bucket is not null)
            {
                await ExplainAsync(terminal, node, found, plan, isJson, cancellationToken).ConfigureAwait(false);
            }
            else if (!isJson)
            {
                terminal.Output.WriteLine($"{NodeRefusal.NameOf(found.Rule, found.Key)}: The limit came with the call, or its rule was removed.{RefusalsOf(found)}");
            }
        }

        if (search.Incomplete.Count > 0)
        {
            terminal.Error.WriteLine($"Not searched to the end: {Tables.Printable(string.Join(", ", search.Incomplete))}. Name the whole key, and a rule with --rule.");
        }
        else if (search.Keys.Count == 0 && !isJson)
        {
            terminal.Output.WriteLine(search.Known
                ? $"Only an override names '{Tables.Printable(key)}'; see 'throttle overrides list'."
                : $"No trace of '{Tables.Printable(key)}': no used bucket, override or recent decision. It is idle or misspelt. To see a limit, name its rule with --rule.");
        }
    }

    private static async Task ExplainAsync(
        Terminal terminal, NodeClient node, NodeSearch.FoundKey found, string? plan, bool isJson, CancellationToken cancellationToken)
    {
        var body = await node.ExplainAsync(found.Rule, found.Key, plan, cancellationToken).ConfigureAwait(false);
        if (isJson)
        {
            terminal.Output.WriteLine(body);
        }
        else
        {
            Show(terminal, NodeAnswer.Read<NodeExplanation>(body), RefusalsOf(found));
        }
    }

    private static string RefusalsOf(NodeSearch.FoundKey found) =>
        found.Recent is { Refused: > 0 and var refused } ? $" Refused {Tables.Count(refused, "time")} in the last 5 to 10 minutes." : "";

    private static void Show(Terminal terminal, NodeExplanation answer, string refusals)
    {
        terminal.Output.WriteLine($"{NodeRefusal.NameOf(answer.Rule.Id, answer.Key)}: {Tables.Printable(answer.Explanation)}{refusals}");
        if (answer.Override?.Reason is { } reason)
        {
            terminal.Output.WriteLine($"Reason of the override: {Tables.Printable(reason)}");
        }

        if (answer.Decisions.Count == 0)
        {
            terminal.Output.WriteLine(answer.WatchedUntil is { } until
                ? $"The server remembers the decisions of this key from now on, until {Tables.Instant(until)} UTC. Ask again to see them."
                : "The server remembers no decisions.");
            return;
        }

        var table = Tables.Create("Time (UTC)", "Answer", ">Permits", ">Left", ">Next after");
        foreach (var decision in answer.Decisions.Take(MostDecisions))
        {
            table.AddRow(
                Tables.Text(Tables.Instant(decision.At)),
                Tables.Text(decision.Outcome == "shadowRefused" ? "would refuse" : decision.Outcome),
                Tables.Text(Tables.Number(decision.Permits)),
                Tables.Text(Tables.Number(decision.Remaining)),
                Tables.Text(decision.RetryAfter > 0 ? Tables.Seconds(decision.RetryAfter) : ""));
        }

        terminal.OutputConsole.Write(table);
    }
}
