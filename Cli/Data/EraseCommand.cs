using System.CommandLine;
using Throttle.Cli.Nodes;

namespace Throttle.Cli.Data;

/// <summary><c>throttle erase</c></summary>
internal static class EraseCommand
{
    /// <summary>The command with its options.</summary>
    public static Command Create(Terminal terminal)
    {
        var value = new Argument<string>("VALUE") { Description = "The customer's key, or one part of keys with several attributes." };
        var attribute = new Option<string?>("--attribute") { Description = "Only keys in which this attribute has the value.", HelpName = "NAME" };
        var yes = new Option<bool>("--yes") { Description = "Erase. Without it, the command only lists what it would erase, and exits with 2." };
        var reason = new Option<string?>("--reason") { Description = "The reason, for the audit log.", HelpName = "TEXT" };
        var server = new ServerArguments(terminal, "A token of the server with the scope admin.");
        var command = new Command("erase", "Erase a customer for good: buckets, balances, queued work, overrides, and its key in the audit log.") { value, attribute, yes, reason };
        server.AddTo(command);
        command.SetAction(async (result, cancellationToken) =>
        {
            using var node = server.Connect(result).ForScans();
            var answer = NodeAnswer.Read<Answer>(await node.EraseAsync(
                result.GetRequiredValue(value), result.GetValue(attribute), !result.GetValue(yes), result.GetValue(reason), cancellationToken).ConfigureAwait(false));
            var lines = answer.Buckets.Select(one => $"bucket {one.Rule} {one.Key}").Concat(answer.Overrides.Select(one => $"override {one.Rule} {one.Key}"));
            foreach (var line in lines.Concat((answer.Kept ?? []).Select(one => $"kept {one.Rule} {one.Key}")))
            {
                terminal.Output.WriteLine(Tables.Printable(line));
            }

            var doubt = answer.Kept is null ? null : "The kept buckets may be another customer's. To erase one, name its whole key.";
            foreach (var warning in new[] { doubt, answer.Warning }.OfType<string>())
            {
                terminal.Error.WriteLine(Tables.Printable(warning));
            }

            var found = $"{Tables.Count(answer.Buckets.Count, "bucket")} and {Tables.Count(answer.Overrides.Count, "override")}";
            terminal.Output.WriteLine(answer.Erased ? $"Erased {found}." : $"Found {found}. Nothing was changed; --yes erases them.");
            return answer.Erased ? ExitCodes.Success : ExitCodes.No;
        });
        return command;
    }

    private sealed record Answer(bool Erased, IReadOnlyList<Found> Buckets, IReadOnlyList<Found> Overrides, IReadOnlyList<Found>? Kept = null, string? Warning = null);

    private sealed record Found(string Rule, string Key);
}
