using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Spectre.Console;
using Throttle.Cli.Nodes;
using Throttle.Core.Rules;
using Throttle.Server.RuleFiles;
using Rule = Throttle.Core.Rules.Rule;

namespace Throttle.Cli.RuleEditing;

/// <summary>What <c>throttle rules</c> does.</summary>
internal static class RuleActions
{
    private static readonly JsonSerializerOptions Indented = new() { WriteIndented = true };

    /// <summary>Says that a file is good, or fails with its faults.</summary>
    public static int Validate(Terminal terminal, string file)
    {
        var rules = RuleLoading.Load(terminal, file);
        var warnings = RuleWarnings.Of(rules.Rules).Count();
        var verdict = warnings > 0 ? $"loads, with {Tables.Count(warnings, "warning")}" : "is good";
        terminal.Output.WriteLine($"'{file}' {verdict}: {Tables.Count(rules.Rules.Length, "rule")}.");
        return ExitCodes.Success;
    }

    /// <summary>Shows the rules of a file, or of a node when none is named.</summary>
    public static async Task<int> ShowAsync(Terminal terminal, string? file, Func<NodeClient> connect, RuleForm form, CancellationToken cancellationToken)
    {
        var rules = file is null
            ? await GetAsync(connect, cancellationToken).ConfigureAwait(false)
            : RuleLoading.Load(terminal, file);
        switch (form)
        {
            case RuleForm.Json:
                terminal.Output.WriteLine(ToJson(rules, isNode: file is null).ToJsonString(Indented));
                break;
            case RuleForm.Yaml:
                terminal.Output.Write(RuleFileWriter.Write(rules.Rules));
                break;
            default:
                ShowTable(terminal.OutputConsole, rules, isNode: file is null);
                break;
        }

        return ExitCodes.Success;
    }

    /// <summary>Puts the rules of a file in force on a node. A faulty file is not sent.</summary>
    public static async Task<int> ApplyAsync(Terminal terminal, string file, NodeClient node, RuleEdit edit, CancellationToken cancellationToken)
    {
        var rules = RuleLoading.Load(terminal, file);
        var warnings = await OverrideWarnings.OfEditAsync(node, rules.Rules, cancellationToken).ConfigureAwait(false);
        var version = await node.PutRulesAsync(
            RuleFileWriter.Write(rules.Rules), edit.IfVersion, edit.Comment, cancellationToken).ConfigureAwait(false);
        terminal.Output.WriteLine(string.Create(
            CultureInfo.InvariantCulture, $"{Tables.Count(rules.Rules.Length, "rule")} in force, version {version}."));
        warnings.ForEach(terminal.Error.WriteLine);
        return ExitCodes.Success;
    }

    /// <summary>Puts an earlier version of a node's rules in force again.</summary>
    public static async Task<int> RollBackAsync(Terminal terminal, long version, NodeClient node, RuleEdit edit, CancellationToken cancellationToken)
    {
        var warnings = await OverrideWarnings.OfRollbackAsync(node, version, cancellationToken).ConfigureAwait(false);
        var next = await node.RollBackAsync(version, edit.IfVersion, edit.Comment, cancellationToken).ConfigureAwait(false);
        terminal.Output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"The rules of version {version} are in force again, as version {next}."));
        warnings.ForEach(terminal.Error.WriteLine);
        return ExitCodes.Success;
    }

    /// <summary>Gives a rule of a node another id.</summary>
    public static async Task<int> RenameAsync(Terminal terminal, string rule, string to, NodeClient node, RuleEdit edit, CancellationToken cancellationToken)
    {
        var version = await node.RenameAsync(rule, to, edit.IfVersion, edit.Comment, cancellationToken).ConfigureAwait(false);
        terminal.Output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"Rule '{rule}' is now '{to}' and keeps its buckets, version {version}."));
        return ExitCodes.Success;
    }

    /// <summary>Ends all buckets of a rule of a node.</summary>
    public static async Task<int> PurgeAsync(Terminal terminal, string rule, NodeClient node, RuleEdit edit, CancellationToken cancellationToken)
    {
        var version = await node.PurgeAsync(rule, edit.IfVersion, edit.Comment, cancellationToken).ConfigureAwait(false);
        terminal.Output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"The buckets of '{rule}' are purged, version {version}."));
        return ExitCodes.Success;
    }

    /// <summary>Whether an argument is the number of a version and not a file.</summary>
    public static bool IsVersion(string? argument) => long.TryParse(argument, NumberStyles.None, CultureInfo.InvariantCulture, out _);

    /// <summary>
    /// Compares two sets of rules, the older one first. With one set, compares a node's rules with it. Each set is a file or a version of the
    /// node's rules.
    /// </summary>
    public static async Task<int> DiffAsync(Terminal terminal, string file, string? newerFile, Func<NodeClient> connect, CancellationToken cancellationToken)
    {
        var first = await LoadAsync(file).ConfigureAwait(false);
        var older = newerFile is null ? (await GetAsync(connect, cancellationToken).ConfigureAwait(false)).Rules : first;
        var newer = newerFile is null ? first : await LoadAsync(newerFile).ConfigureAwait(false);
        var diff = RuleDiff.Between(older, newer);
        if (diff.IsEmpty)
        {
            terminal.Output.WriteLine("The rules are the same.");
            return ExitCodes.Success;
        }

        ShowDiff(terminal.OutputConsole, diff);
        foreach (var effect in StateEffects.Between(older, newer))
        {
            terminal.Output.WriteLine($"{(effect.Warning ? "warning" : "note")}: {effect.Rule}: {effect.Message}");
        }

        if (newerFile is null)
        {
            using var server = connect();
            var warnings = await OverrideWarnings.OfEditAsync(server, newer, cancellationToken).ConfigureAwait(false);
            warnings.ForEach(terminal.Output.WriteLine);
        }

        return ExitCodes.No;

        async Task<IReadOnlyList<Rule>> LoadAsync(string argument)
        {
            if (!IsVersion(argument))
            {
                return RuleLoading.Load(terminal, argument).Rules;
            }

            using var node = connect();
            return await node.GetRulesAsync(argument, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Writes the JSON Schema of a rule file.</summary>
    public static int Schema(Terminal terminal)
    {
        terminal.Output.WriteLine(RuleFields.FileSchema().ToJsonString(Indented));
        return ExitCodes.Success;
    }

    private static async Task<RuleSet> GetAsync(Func<NodeClient> connect, CancellationToken cancellationToken)
    {
        using var node = connect();
        return await node.GetRulesAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>The form that a node answers: a node's version is that of the rules, a file's that of the form.</summary>
    private static JsonObject ToJson(RuleSet rules, bool isNode)
    {
        var json = RuleFields.ToJson(rules.Rules);
        if (isNode)
        {
            json["version"] = rules.Version;
        }

        return json;
    }

    private static void ShowTable(IAnsiConsole console, RuleSet rules, bool isNode)
    {
        if (rules.Rules.IsEmpty)
        {
            console.WriteLine("No rules: everything is allowed.");
        }
        else
        {
            console.Write(RuleTable.Create(rules.Rules));
        }

        if (isNode)
        {
            console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"Version {rules.Version}."));
        }
    }

    private static void ShowDiff(IAnsiConsole console, RuleDiff diff)
    {
        foreach (var rule in diff.Removed)
        {
            console.Write(Line($"- {rule.Id}  {RuleTable.Limit(rule)}", Color.Red));
        }

        foreach (var rule in diff.Added)
        {
            console.Write(Line($"+ {rule.Id}  {RuleTable.Limit(rule)}", Color.Green));
        }

        foreach (var change in diff.Changed)
        {
            console.Write(Line($"~ {change.Id}", Color.Yellow));
            foreach (var field in change.Fields)
            {
                console.Write(Line($"    {field}", Color.Default));
            }
        }

        if (diff.IsReordered)
        {
            console.Write(Line("The order of the rules differs.", Color.Yellow));
        }
    }

    private static Text Line(string text, Color color) => new(Tables.Printable(text) + "\n", new Style(color));
}
