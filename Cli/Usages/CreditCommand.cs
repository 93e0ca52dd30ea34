using System.CommandLine;
using Throttle.Cli.Nodes;

namespace Throttle.Cli.Usages;

/// <summary><c>throttle credit</c> and <c>throttle debit</c></summary>
internal static class CreditCommand
{
    /// <summary>One of the two commands with its options.</summary>
    public static Command Create(Terminal terminal, bool isDebit)
    {
        var (name, verb) = isDebit ? ("debit", "take") : ("credit", "add");
        var rule = new Argument<string>("RULE") { Description = "A rule with the algorithm credits." };
        var key = new Argument<string>("KEY") { Description = "The key whose balance changes; '' for a rule without a key." };
        var permits = new Argument<long>("PERMITS") { Description = $"How many permits to {verb}." };
        var id = new Option<string?>("--id") { Description = $"The {name}'s id. A {name} with the same id counts only once. Without an id, each call counts.", HelpName = "ID" };
        var plan = new Option<string?>("--plan") { Description = "The plan whose initial, max and debt apply, if the rule has plans.", HelpName = "PLAN" };
        var reason = new Option<string?>("--reason") { Description = "The reason, for the audit log.", HelpName = "TEXT" };
        var server = new ServerArguments(
            terminal, $"A token of the server with the scope refund. Without it, only the server's own machine may {verb} permits.");
        var command = new Command(name, isDebit ? "Take permits out of a prepaid balance." : "Add permits to a prepaid balance.") { rule, key, permits, id, plan, reason };
        server.AddTo(command);
        command.SetAction(async (result, cancellationToken) =>
        {
            using var node = server.Connect(result);
            var (amount, given) = (result.GetValue(permits), result.GetValue(id) ?? $"{Guid.NewGuid()}");
            (string, object?)[] body = [("permits", amount), ("id", given), ("plan", result.GetValue(plan)), ("reason", result.GetValue(reason))];
            try
            {
                var answer = await node.TransferAsync(name, result.GetRequiredValue(rule), result.GetRequiredValue(key), body, cancellationToken).ConfigureAwait(false);
                terminal.Output.WriteLine(Describe(isDebit, amount, Tables.Printable(given), answer));
                if (answer.Warning is { } warning)
                {
                    terminal.Error.WriteLine($"warning: {Tables.Printable(warning)}");
                }

                return ExitCodes.Success;
            }
            catch (CliException e) when (e.IsOutcomeUnknown)
            {
                throw new CliException($"{e.Message} The outcome is unknown; repeat the command with --id {Tables.Printable(given)}.");
            }
        });
        return command;
    }

    private static string Describe(bool isDebit, long amount, string id, (bool IsNew, long Balance, long Limit, string? Warning) answer)
    {
        var state = answer.Balance < 0 ? $"the balance is -{-answer.Balance}" : $"{answer.Balance} of {answer.Limit} left";
        return (isDebit, answer.IsNew) switch
        {
            (false, true) => $"Added {amount}: {state} (credit {id}).",
            (false, false) => $"Credit {id} was added before: {state}.",
            (true, true) => $"Took {amount}: {state} (debit {id}).",
            (true, false) => $"Debit {id} was taken before: {state}.",
        };
    }
}
