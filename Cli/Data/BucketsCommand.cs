using System.CommandLine;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Throttle.Cli.Nodes;
using Throttle.Core.Local;
using Throttle.Core.Time;

namespace Throttle.Cli.Data;

/// <summary><c>throttle buckets</c></summary>
internal static class BucketsCommand
{
    private const int TableRows = 100;
    private const int Attempts = 5;

    /// <summary>The command with its options.</summary>
    public static Command Create(Terminal terminal)
    {
        var rule = new Argument<string?>("RULE") { Description = "Only this rule.", Arity = ArgumentArity.ZeroOrOne };
        var limit = CommonOptions.Number("--limit", 1, int.MaxValue - 1, null, $"The most buckets to show; {TableRows} in a table, and otherwise all.", "-n");
        var csv = new Option<bool>("--csv") { Description = "Write CSV." };
        var json = CommonOptions.Json("Write a JSON array.");
        var server = new ServerArguments(terminal, ServerArguments.TokenToRead);
        var command = new Command("buckets", "List the balance and the current use of each key. Exits with 2 if a bucket cannot be read.") { rule, limit, csv, json };
        server.AddTo(command);
        CommonOptions.RejectBoth(command, csv, json);
        command.SetAction(async (result, cancellationToken) =>
        {
            using var node = server.Connect(result).ForScans();
            var (most, failed) = ((int?)result.GetValue(limit), 0);
            var rows = ListAsync(terminal, node, result.GetValue(rule), cancellationToken).Select(row =>
            {
                failed += row.Error is null ? 0 : 1;
                return row;
            });
            var listed = rows.Take(most ?? int.MaxValue);
            await (result.GetValue(csv) ? Listing.WriteAsync(terminal, listed.Select(row => row.ToCsv()), BucketRow.CsvHead, "", "")
                : result.GetValue(json) ? Listing.WriteJsonAsync(terminal, listed.Select(row => JsonSerializer.Serialize(row, JsonSerializerOptions.Web)))
                : ShowAsync(terminal, rows, most ?? TableRows)).ConfigureAwait(false);
            return failed == 0 ? ExitCodes.Success : ExitCodes.No;
        });
        return command;
    }

    private static async IAsyncEnumerable<BucketRow> ListAsync(
        Terminal terminal, NodeClient node, string? only, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        foreach (var rule in only is null ? (await node.GetRulesAsync(cancellationToken).ConfigureAwait(false)).Rules.Select(one => one.Id) : [only])
        {
            Page? page = null;
            do
            {
                page = await ReadAsync(node, rule, page?.Next, cancellationToken).ConfigureAwait(false);
                foreach (var row in page.Buckets)
                {
                    yield return row;
                }
            }
            while (page.Next is not null);

            if (page.Incomplete is { } reason)
            {
                terminal.Error.WriteLine($"Warning for '{rule}': {reason}");
            }
        }
    }

    /// <summary>Reads a page to which every silo has contributed, because a bill must not rest on a part of the buckets.</summary>
    private static async Task<Page> ReadAsync(NodeClient node, string rule, string? after, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            var page = NodeAnswer.Read<Page>(await node.ListBucketsAsync(rule, after, IBucketList.MaxPage, cancellationToken).ConfigureAwait(false));
            if (page.Silent is null || attempt == Attempts)
            {
                return page.Silent is null ? page : throw new CliException($"The list is incomplete, because these silos do not answer: {string.Join(", ", page.Silent)}.");
            }
        }
    }

    private static async Task ShowAsync(Terminal terminal, IAsyncEnumerable<BucketRow> all, int most)
    {
        var rows = await all.Take(most + 1).ToListAsync().ConfigureAwait(false);
        var table = Tables.Create("Rule", "Key", ">Limit", ">Used", ">Balance", ">Full in");
        foreach (var row in rows.Take(most))
        {
            var used = row.RestingUse is null ? Number(row.Used) : $"{Number(row.Used)} ({Number(row.RestingUse)} resting)".TrimStart();
            var fullIn = row.ResetAfter is { } time ? Durations.Shorten((long)(time * Ticks.PerSecond)) : "";
            string[] cells = [row.Rule, row.Key, Number(row.Limit), used, Number(row.Balance), row.Error ?? fullIn];
            table.Rows.Add(cells.Select(cell => Tables.Text(cell)));
        }

        terminal.OutputConsole.Write(table);
        if (rows.Count > most)
        {
            terminal.Output.WriteLine("There are more; use --limit, --csv or --json.");
        }

        static string Number(long? number) => number is { } known ? Tables.Number(known) : "";
    }

    private sealed record Page(
        IReadOnlyList<BucketRow> Buckets, string? Next, IReadOnlyList<string>? Silent = null, string? Incomplete = null);
}
