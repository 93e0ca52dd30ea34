using System.CommandLine;
using Spectre.Console;
using Throttle.Cli.Nodes;

namespace Throttle.Cli.Activity;

/// <summary><c>throttle status</c></summary>
internal static class StatusCommand
{
    /// <summary>The command with its options.</summary>
    public static Command Create(Terminal terminal)
    {
        var server = new ServerArguments(terminal, ServerArguments.TokenToRead);
        var json = CommonOptions.Json("Write the server's answer about its nodes as JSON, once.");
        var command = new Command(
            "status",
            "Show how a server or its cluster is doing: decisions, nodes, versions of the rules, and storage. In a terminal, the numbers change each second until Ctrl+C.")
        {
            json,
        };
        server.AddTo(command);
        command.SetAction(async (result, cancellationToken) =>
        {
            using var node = server.Connect(result);
            if (result.GetValue(json))
            {
                terminal.Output.WriteLine(await node.GetClusterAsync(cancellationToken).ConfigureAwait(false));
                return ExitCodes.Success;
            }

            if (terminal.OutputConsole.Profile.Capabilities.Interactive)
            {
                return await LiveView.ShowAsync(terminal, node, rule: null, async _ =>
                {
                    var (decisions, nodes, notes) = await AskAsync(node, cancellationToken).ConfigureAwait(false);
                    return new Rows([Tables.Text(decisions), nodes, .. notes.Select(note => Tables.Text(note))]);
                }, cancellationToken).ConfigureAwait(false);
            }

            var status = await AskAsync(node, cancellationToken).ConfigureAwait(false);
            terminal.Output.WriteLine(status.Decisions);
            terminal.OutputConsole.Write(status.Nodes);
            status.Notes.ForEach(terminal.Output.WriteLine);
            return ExitCodes.Success;
        });
        return command;
    }

    private static async Task<(string Decisions, Table Nodes, List<string> Notes)> AskAsync(NodeClient node, CancellationToken cancellationToken)
    {
        var cluster = NodeAnswer.Read<NodeCluster>(await node.GetClusterAsync(cancellationToken).ConfigureAwait(false));
        var lastMinute = NodeAnswer.Read<NodeSeries>(await node.GetSeriesAsync("1m", cancellationToken).ConfigureAwait(false));
        return (Describe(lastMinute), TableOf(cluster), [.. NotesOn(cluster)]);
    }

    private static string Describe(NodeSeries lastMinute)
    {
        var (allowed, refused) = (lastMinute.Rules.Sum(rule => rule.Allowed.Sum()), lastMinute.Rules.Sum(rule => rule.Refused.Sum()));
        var (shadow, errors) = (lastMinute.Rules.Sum(rule => rule.ShadowRefused.Sum()), lastMinute.Rules.Sum(rule => rule.Errors.Sum()));
        var all = allowed + refused + shadow + errors;

        // A server of version 0.1.0 does not count requests.
        var (total, ofThem, unit) = lastMinute.Requests is { } requests ? (requests.Allowed + requests.Refused, requests.Refused, "request") : (all, refused, "decision");
        var onError = errors > 0 ? $" {Tables.Percent(errors, all)} of {Tables.Count(all, "decision")} answered by on-error." : "";
        return total + errors == 0
            ? "No decisions in the last minute."
            : $"Last minute: {Tables.Count(total, unit)}, {Tables.Percent(ofThem, Math.Max(1, total))} refused.{onError} {lastMinute.Latency.Shown}.";
    }

    private static Table TableOf(NodeCluster cluster)
    {
        var table = Tables.Create("Node", "Status", "Started (UTC)", ">Rules", ">Buckets");
        foreach (var column in table.Columns.Take(3))
        {
            column.NoWrap = true;
        }

        foreach (var node in cluster.Nodes)
        {
            table.AddRow(
                Tables.Text(node.Name),
                Tables.Text(node.Status),
                Tables.Text(node.StartedAt is { } started ? Tables.Instant(started) : ""),
                Tables.Text(node.RulesVersion is { } version ? $"v{version}" : ""),
                Tables.Text(node.Buckets is { } buckets ? Tables.Number(buckets) : ""));
        }

        return table;
    }

    private static IEnumerable<string> NotesOn(NodeCluster cluster)
    {
        // These are lines of their own, because a table drops its last column at 80 characters.
        foreach (var node in cluster.Nodes.Where(node => node.Storage is not null))
        {
            yield return Tables.Printable($"Writes to storage of {node.Name} in 10 minutes: {Describe(node.Storage!)}.");
        }

        foreach (var (problem, count) in cluster.Nodes.Select(node => node.Storage?.Problem).OfType<string>().CountBy(problem => problem, StringComparer.Ordinal))
        {
            yield return $"Storage fails on {Tables.Count(count, "node")}. {Tables.Printable(problem)}";
        }

        foreach (var node in cluster.Nodes.Where(node => node.Unreachable is { Count: > 0 }))
        {
            yield return Tables.Printable($"{node.Name} cannot reach {string.Join(" and ", node.Unreachable!)}.");
        }

        // What follows '+' names a commit.
        var versions = cluster.Nodes.Select(node => node.Version?.Split('+')[0]).OfType<string>().Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal);
        yield return $"Throttle {Tables.Printable(string.Join(" and ", versions))}.";
        var late = cluster.Nodes.Count(node => node.RulesVersion is { } version && version < cluster.RulesVersion);
        if (late > 0)
        {
            yield return $"{Tables.Count(late, "node")} did not get version {cluster.RulesVersion} of the rules yet.";
        }

        foreach (var region in cluster.Regions.Where(region => region.Behind > 0))
        {
            yield return $"The region {Tables.Printable(region.Name)} does not know {Tables.Count(region.Behind, "change")} yet.";
        }
    }

    private static string Describe(NodeCluster.Storage storage) => storage.P99 is { } slow
        ? $"{Tables.Number(storage.Writes)}, {Tables.Number(storage.Errors)} failed, 99 % in {Tables.Seconds(slow)}"
        : Tables.Number(storage.Writes);
}
