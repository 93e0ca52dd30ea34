using System.CommandLine;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Spectre.Console;
using Throttle.Server;
using Throttle.Server.Hosting;

namespace Throttle.Cli.Serving;

/// <summary><c>throttle settings</c>: every setting of <c>throttle serve</c>, from the table that reads them.</summary>
internal static class SettingsCommand
{
    private const string Head =
        """
        # Settings

        `throttle serve` takes each of these on the command line, as an environment variable, or from `appsettings.json` beside the program.
        The first of the three that has a setting counts. `Cluster:SiloPort` is `--silo-port`, `THROTTLE_Cluster__SiloPort`, and `SiloPort` in the section
        `Cluster` of the file. `throttle settings --json` writes such a file, in which nothing is given yet.

        Unknown names and values out of range are listed, all at once, and nothing starts. Several values stand apart by a space, `,` or `;`.
        Durations are written `500ms`, `10s` or `2m`. The admin token can also stand in `THROTTLE_ADMIN_TOKEN`.

        Any setting of `Cluster` or `Buckets` makes the server an Orleans silo: a node of [a cluster](deploying.md#a-cluster),
        or with `--data` [a single server](deploying.md#one-server) that no other can join. Plain `./run` uses `--data data`.
        This page is written by `throttle settings --markdown`; a test compares the two.

        """;

    private const string Foot =
        """

        ## Logging

        .NET's own section: `Logging:LogLevel:…`, such as `THROTTLE_Logging__LogLevel__Throttle=Debug`. `--log` counts before it.

        ## Orleans

        Orleans' own section, in place of `--redis` or `--postgres`. The storage is named `throttle`:
        `Orleans:Clustering:ProviderType` and `Orleans:GrainStorage:throttle:ProviderType`, with what the provider needs beside them. Only providers that the program
        was built with can be named; [others need an embedded silo](storage.md). Orleans' ports are encrypted and authenticated
        only with `--cluster-ca`. Open them only to the cluster's silos and clients.

        """;

    /// <summary>The command with its options.</summary>
    public static Command Create(Terminal terminal)
    {
        var markdown = new Option<bool>("--markdown") { Description = "Write the page docs/settings.md." };
        var json = CommonOptions.Json($"Write an {ServerConfiguration.FileName} with every setting, none of them given.");
        var command = new Command("settings", $"Show every setting of 'throttle {ServeCommand.Name}'.") { markdown, json };
        CommonOptions.RejectBoth(command, markdown, json);
        command.SetAction(result =>
        {
            var table = new ServerBuilder(Engines.Create()).Table;
            if (result.GetValue(markdown) || result.GetValue(json))
            {
                terminal.Output.Write(result.GetValue(json) ? Json(table) : Markdown(table));
                return ExitCodes.Success;
            }

            var rows = Tables.Create("Setting", "Option", "Default", "Value");
            foreach (var option in table.All)
            {
                rows.AddRow(Tables.Text(option.Key), Tables.Text(option.Name), Tables.Text(option.Default), Tables.Text(option.Range));
            }

            terminal.OutputConsole.Write(rows);
            terminal.OutputConsole.WriteLine(
                "Set them on the command line, in an environment variable such as THROTTLE_Redis__Port, or in appsettings.json beside the program. "
                + "The first of the three that has a setting counts. Write durations as 500ms, 10s or 2m.");
            return ExitCodes.Success;
        });
        return command;
    }

    private static string Markdown(OptionTable table)
    {
        var text = new StringBuilder(Head.ReplaceLineEndings("\n"));
        foreach (var section in table.Sections)
        {
            text.Append($"\n## {(section.Name.Length == 0 ? "Every server" : section.Name)}\n\n| Setting | Option | Default | Value | Effect |\n|---|---|---|---|---|\n");
            foreach (var option in table.All.Where(option => option.Section == section))
            {
                var names = option.Alias is { } alias ? $"`{option.Name}`, `{alias}`" : $"`{option.Name}`";
                text.Append($"| `{option.Key}` | {names} | {Cell(option.Default)} | {Cell(option.Range)} | {Cell(option.Effect)} |\n");
            }
        }

        return text.Append(Foot.ReplaceLineEndings("\n")).ToString();
    }

    /// <summary>All are null, which is as if they were not there: a setting of a cluster, once given, makes a cluster's node of the server.</summary>
    private static string Json(OptionTable table)
    {
        var root = new JsonObject();
        foreach (var option in table.All)
        {
            var parent = root;
            if (option.Section.Name.Length > 0)
            {
                parent = root[option.Section.Name] as JsonObject ?? [];
                root[option.Section.Name] = parent;
            }

            parent[option.Key.Split(':')[^1]] = null;
        }

        return root.ToJsonString(new JsonSerializerOptions { WriteIndented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }) + "\n";
    }

    private static string Cell(string text) => text.Replace("|", "\\|", StringComparison.Ordinal);
}
