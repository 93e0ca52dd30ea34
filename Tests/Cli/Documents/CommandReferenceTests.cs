using System.CommandLine;
using System.Globalization;
using System.Text;
using Throttle.Cli;

namespace Throttle.Tests.Cli.Documents;

/// <summary>The options in docs/command-line.md are those that the commands have.</summary>
public sealed class CommandReferenceTests
{
    private const string Path = "docs/command-line.md";
    private const string Heading = "## All options\n";

    /// <summary>The help repeats this for every token. The page says it once, above the options.</summary>
    private const string TokenAdvice = " Prefer the variable THROTTLE_TOKEN or a file: other users of this machine can see options.";

    [Fact]
    public void Document_ItsOptions_AreThoseOfTheCommands()
    {
        var text = new StringBuilder(Document.Read(Path).Split(Heading)[0]).Append(Heading);
        var commands = ThrottleCommand.Create(Terminal.OfProcess()).Subcommands.SelectMany(command => Leaves(command, command.Name)).ToList();
        var shared = DescribeShared(text, commands);
        foreach (var (name, command) in commands)
        {
            Describe(text, name, command, shared);
        }

        var expected = text.ToString();
        var line = expected.Split('\n').Except(Document.Read(Path).Split('\n'), StringComparer.Ordinal).FirstOrDefault();
        Document.Expect(Path, expected, $"It lacks this line: {line}");
    }

    private static IEnumerable<(string Name, Command Command)> Leaves(Command command, string name) =>
        command.Subcommands.Count == 0 ? [(name, command)] : command.Subcommands.SelectMany(child => Leaves(child, $"{name} {child.Name}"));

    /// <summary>Writes the options that three or more commands have with the same meaning, and returns their rows.</summary>
    private static HashSet<string> DescribeShared(StringBuilder text, List<(string Name, Command Command)> commands)
    {
        var shared = commands.SelectMany(leaf => OptionRows(leaf.Command), (leaf, row) => (leaf.Name, Row: row))
            .GroupBy(use => use.Row, use => use.Name, StringComparer.Ordinal)
            .Where(users => users.Skip(2).Any())
            .OrderBy(users => users.Key, StringComparer.Ordinal)
            .ToList();
        text.Append("\nSeveral commands share these options. The sections below list only the others.\n\n| Option | Meaning | Commands |\n|---|---|---|\n");
        shared.ForEach(users => text.Append(CultureInfo.InvariantCulture, $"{users.Key} {string.Join(", ", users)} |\n"));
        return shared.Select(users => users.Key).ToHashSet(StringComparer.Ordinal);
    }

    private static void Describe(StringBuilder text, string name, Command command, HashSet<string> shared)
    {
        text.Append(CultureInfo.InvariantCulture, $"\n### throttle {name}\n\n{command.Description}\n");
        if (name is "serve")
        {
            text.Append("[Settings](settings.md) lists every option.\n");
            return;
        }

        var rows = command.Arguments.Select(argument => Row($"`{argument.Name}`", argument.Description ?? ""))
            .Concat(OptionRows(command).Where(row => !shared.Contains(row)))
            .ToList();
        if (rows.Count > 0)
        {
            text.Append("\n| Option | Meaning |\n|---|---|\n").AppendJoin('\n', rows).Append('\n');
        }
    }

    private static IEnumerable<string> OptionRows(Command command) =>
        command.Options.Where(option => !option.Hidden).Select(option => Row(NameOf(option), option.Description + DefaultOf(option)));

    private static string Row(string name, string meaning) => $"| {name} | {Cell(meaning.Replace(TokenAdvice, "", StringComparison.Ordinal))} |";

    private static string NameOf(Option option) =>
        string.Join(", ", option.Aliases.Prepend(option.Name).Select((name, i) => $"`{name}{(i == 0 && option.HelpName is { } value ? $" {Cell(value)}" : "")}`"))
        + (option.Required ? " (required)" : "");

    private static string DefaultOf(Option option) =>
        option.HasDefaultValue && option.GetDefaultValue() is { } value and not (false or Array) ? FormattableString.Invariant($" [default: {value}]") : "";

    private static string Cell(string text) => text.Replace("|", "\\|", StringComparison.Ordinal);
}
