using System.CommandLine;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Throttle.Cli.Nodes;

namespace Throttle.Cli.Data;

/// <summary><c>throttle failed</c></summary>
internal static class FailedCommand
{
    private const int TableRows = 100;

    /// <summary>The command with its options.</summary>
    public static Command Create(Terminal terminal)
    {
        var rule = new Argument<string>("RULE") { Description = "A rule of the algorithm queue." };
        var key = new Option<string?>("--key") { Description = "Only the dead letters of this key.", HelpName = "KEY" };
        var limit = CommonOptions.Number("--limit", 1, int.MaxValue - 1, null, $"The most items to show; {TableRows} in a table, and otherwise all.", "-n");
        var json = CommonOptions.Json("Write a JSON array, with the payloads.");
        var server = new ServerArguments(terminal, ServerArguments.TokenToRead);
        var command = new Command("failed", "List the dead letters of all keys of a queue: work that has failed for good, or has expired.")
        {
            rule, key, limit, json,
        };
        server.AddTo(command);
        command.SetAction(async (result, cancellationToken) =>
        {
            using var node = server.Connect(result).ForScans();
            var most = (int?)result.GetValue(limit);
            var items = ListAsync(node, result.GetRequiredValue(rule), result.GetValue(key), cancellationToken);
            await (result.GetValue(json)
                ? Listing.WriteJsonAsync(terminal, items.Take(most ?? int.MaxValue).Select(item => item.GetRawText()))
                : ShowAsync(terminal, items, result.GetValue(key), most ?? TableRows)).ConfigureAwait(false);
            return ExitCodes.Success;
        });
        return command;
    }

    private static async IAsyncEnumerable<JsonElement> ListAsync(
        NodeClient node, string rule, string? key, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        Page? page = null;
        do
        {
            page = NodeAnswer.Read<Page>(await node.ListFailedAsync(rule, key, page?.Next, cancellationToken).ConfigureAwait(false));
            foreach (var item in page.Failed)
            {
                yield return item;
            }
        }
        while (page.Next is not null);
    }

    private static async Task ShowAsync(Terminal terminal, IAsyncEnumerable<JsonElement> all, string? key, int most)
    {
        var rows = await all.Take(most + 1).Select(item => NodeAnswer.Read<Row>(item.GetRawText())).ToListAsync().ConfigureAwait(false);
        if (rows.Count == 0)
        {
            terminal.Output.WriteLine("There are no dead letters.");
            return;
        }

        var table = Tables.Create("Key", "Id", "Failed", ">Attempts", "Last error");
        foreach (var row in rows.Take(most))
        {
            string[] cells = [row.Key ?? key ?? "", row.Id, Tables.Instant(row.FailedAt), Tables.Number(row.Attempts), row.Error ?? ""];
            table.Rows.Add(cells.Select(cell => Tables.Text(cell)));
        }

        terminal.OutputConsole.Write(table);
        if (rows.Count > most)
        {
            terminal.Output.WriteLine("There are more; use --limit or --json.");
        }
    }

    private sealed record Page(IReadOnlyList<JsonElement> Failed, string? Next = null);

    private sealed record Row(string Id, decimal FailedAt, int Attempts, string? Error, string? Key = null);
}
