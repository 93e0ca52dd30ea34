using System.CommandLine;
using System.CommandLine.Parsing;
using Throttle.Cli.Nodes;
using Throttle.Core.Rules;

namespace Throttle.Cli.RuleEditing;

/// <summary><c>throttle rules</c> and the commands below it.</summary>
internal static class RulesCommand
{
    private const string ReadingToken = "A token of the server, if it shows its rules only with one.";

    /// <summary>The commands with their options.</summary>
    public static Command Create(Terminal terminal) => new("rules", "Check, show, change, compare and import rules.")
    {
        Validate(terminal),
        Show(terminal),
        Apply(terminal),
        Diff(terminal),
        History(terminal),
        RollBack(terminal),
        Rename(terminal),
        Purge(terminal),
        Import(terminal),
        Fields(terminal),
        Schema(terminal),
    };

    private static Argument<string> File(string name = "FILE", string description = "The rule file; - is standard input.") =>
        new(name) { Description = description };

    private static Command Validate(Terminal terminal)
    {
        var file = File();
        var command = new Command("validate", "Check a rule file, and list every error with its line.") { file };
        command.SetAction(result => RuleActions.Validate(terminal, result.GetRequiredValue(file)));
        return command;
    }

    private static Command Fields(Terminal terminal)
    {
        var name = new Argument<string?>("NAME") { Description = $"One of {FieldsAction.Names}; without a name, all of them.", Arity = ArgumentArity.ZeroOrOne };
        var markdown = new Option<bool>("--markdown") { Description = "Write the tables of docs/limiters.md." };
        var command = new Command("fields", "Show the fields of a rule and of each algorithm.") { name, markdown };
        command.SetAction(result => FieldsAction.Run(terminal, result.GetValue(name), result.GetValue(markdown)));
        return command;
    }

    private static Command Schema(Terminal terminal)
    {
        var command = new Command("schema", "Write the JSON Schema of a rule file, for editors.");
        command.SetAction(_ => RuleActions.Schema(terminal));
        return command;
    }

    private static Command Show(Terminal terminal)
    {
        var file = new Argument<string?>("FILE")
        {
            Description = "The rule file; - is standard input. Without a file, the rules of a server.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var rules = CommonOptions.Rules("The same as FILE.");
        var server = new ServerArguments(terminal, ReadingToken);
        var json = CommonOptions.Json("Write the rules as JSON.");
        var yaml = new Option<bool>("--yaml") { Description = "Write the rules as a rule file." };
        var command = new Command("show", "Show the rules of a server or of a file.") { file, rules, json, yaml };
        server.AddTo(command);
        CommonOptions.RejectBoth(command, rules, server.Address);
        RejectBoth(command, file, rules);
        RejectBoth(command, file, server.Address);
        CommonOptions.RejectBoth(command, json, yaml);
        command.SetAction((result, cancellationToken) => RuleActions.ShowAsync(
            terminal,
            result.GetValue(file) ?? result.GetValue(rules),
            () => server.Connect(result),
            result.GetValue(json) ? RuleForm.Json : result.GetValue(yaml) ? RuleForm.Yaml : RuleForm.Table,
            cancellationToken));
        return command;
    }

    private static Command Apply(Terminal terminal)
    {
        var file = File();
        var command = new Command("apply", "Activate the rules of a file on a server.") { file };
        SetEdit(command, terminal, (result, node, edit, cancellationToken) =>
            RuleActions.ApplyAsync(terminal, result.GetRequiredValue(file), node, edit, cancellationToken));
        return command;
    }

    /// <summary>Adds the options for an edit of a server's rules to a command, and sets its action.</summary>
    private static void SetEdit(Command command, Terminal terminal, Func<ParseResult, NodeClient, RuleEdit, CancellationToken, Task<int>> action)
    {
        var version = CommonOptions.Number("--if-version", 0, long.MaxValue, null, "Change nothing if the server's rules no longer have this version.");
        var comment = new Option<string?>("--comment", "-m") { Description = "The reason for the edit, for the history.", HelpName = "TEXT" };
        var server = new ServerArguments(terminal, ServerArguments.TokenToEdit);
        command.Add(version);
        command.Add(comment);
        server.AddTo(command);
        command.SetAction(async (result, cancellationToken) =>
        {
            using var node = server.Connect(result);
            return await action(result, node, new(result.GetValue(version), result.GetValue(comment)), cancellationToken).ConfigureAwait(false);
        });
    }

    private static Command History(Terminal terminal)
    {
        var limit = CommonOptions.Number("--limit", 1, IRuleHistory.MaxVersions, 20, "The most versions to show.", "-n");
        var server = new ServerArguments(terminal, ReadingToken);
        var json = CommonOptions.Json("Write the server's answer as JSON.");
        var command = new Command("history", "Show who changed the rules of a server, when and why. The newest version comes first.") { limit, json };
        server.AddTo(command);
        command.SetAction(async (result, cancellationToken) =>
        {
            using var node = server.Connect(result);
            return await HistoryAction.RunAsync(terminal, node, result.GetValue(limit)!.Value, result.GetValue(json), cancellationToken).ConfigureAwait(false);
        });
        return command;
    }

    private static Command RollBack(Terminal terminal)
    {
        var version = new Argument<long>("VERSION") { Description = "The version, as 'rules history' shows it." };
        const string Description = "Activate an earlier version of a server's rules. 'rules diff VERSION' shows what that changes.";
        var command = new Command("rollback", Description) { version };
        SetEdit(command, terminal, (result, node, edit, cancellationToken) =>
            RuleActions.RollBackAsync(terminal, result.GetRequiredValue(version), node, edit, cancellationToken));
        return command;
    }

    private static Command Rename(Terminal terminal)
    {
        var rule = new Argument<string>("RULE") { Description = "The id of the rule." };
        var to = new Argument<string>("NEW-ID") { Description = "Its new id." };
        var command = new Command("rename", "Give a rule of a server another id. It keeps its buckets, overrides, holds and leases.") { rule, to };
        SetEdit(command, terminal, (result, node, edit, cancellationToken) =>
            RuleActions.RenameAsync(terminal, result.GetRequiredValue(rule), result.GetRequiredValue(to), node, edit, cancellationToken));
        return command;
    }

    private static Command Purge(Terminal terminal)
    {
        var rule = new Argument<string>("RULE") { Description = "The id of a rule that is active, or was removed." };
        var yes = new Option<bool>("--yes") { Description = "Confirm the purge. Without it, nothing changes." };
        var command = new Command("purge", "End all buckets of a rule for good, balances included.") { rule, yes };
        SetEdit(command, terminal, (result, node, edit, cancellationToken) => result.GetValue(yes)
            ? RuleActions.PurgeAsync(terminal, result.GetRequiredValue(rule), node, edit, cancellationToken)
            : throw new CliException($"A purge needs --yes. {StateEffects.OfPurge(result.GetRequiredValue(rule)).Message}"));
        return command;
    }

    private static Command Diff(Terminal terminal)
    {
        var file = File(description: "The rule file; - is standard input. A number is a version of the server's rules.");
        var other = new Argument<string?>("FILE2")
        {
            Description = "The newer rule file or version. Without it, FILE is compared with the rules of a server.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var server = new ServerArguments(terminal, ReadingToken);
        var command = new Command(
            "diff", "Show the differences between two rule files or versions, or what 'rules apply' would change. Exit code 0: same, 2: different, 1: error.")
        {
            file, other,
        };
        server.AddTo(command);
        RejectBoth(command, other, server.Address, result => !RuleActions.IsVersion(result.GetValue(file)) && !RuleActions.IsVersion(result.GetValue(other)));
        command.SetAction((result, cancellationToken) => RuleActions.DiffAsync(
            terminal, result.GetRequiredValue(file), result.GetValue(other), () => server.Connect(result), cancellationToken));
        return command;
    }

    private static Command Import(Terminal terminal)
    {
        var envoy = new Option<string>("--envoy")
        {
            Description = "The configuration of Envoy's ratelimit service: a file, or a folder of *.yaml and *.yml.",
            HelpName = "PATH",
            Required = true,
        };
        var output = new Option<string?>("--output", "-o") { Description = "The rule file to write; without it, standard output.", HelpName = "FILE" };
        var merges = new Option<bool>("--merge-domains") { Description = "Several files may configure one domain." };
        var command = new Command(
            "import", "Turn the configuration of another limiter into rules, and list what rules cannot express. Exit code 0: all of it, 2: not all, 1: error.")
        {
            envoy, output, merges,
        };
        command.SetAction((result, cancellationToken) => ImportAction.RunAsync(
            terminal, result.GetRequiredValue(envoy), result.GetValue(output), result.GetValue(merges), cancellationToken));
        return command;
    }

    private static void RejectBoth(Command command, Argument argument, Option option, Func<CommandResult, bool>? condition = null) => command.Validators.Add(result =>
    {
        if (condition?.Invoke(result) != false && result.GetResult(argument) is { Tokens.Count: > 0 } && result.GetResult(option) is { Implicit: false })
        {
            result.AddError($"{argument.Name} and {option.Name} cannot be combined; use one of them.");
        }
    });
}
