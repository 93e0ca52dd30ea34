using System.CommandLine;
using System.CommandLine.Completions;
using System.ComponentModel.DataAnnotations;
using System.Globalization;
using System.Reflection;
using Spectre.Console;
using Throttle.Cli;
using Throttle.Cli.Serving;
using Throttle.Server;
using Throttle.Server.Hosting;
using static System.FormattableString;

namespace Throttle.Tests.Cli.Surface;

/// <summary>Lists the commands with their arguments and flags, and the settings of a server.</summary>
internal static class OptionSurface
{
    public static IEnumerable<string> ReadCommands()
    {
        var terminal = new Terminal(TextWriter.Null, TextWriter.Null, AnsiConsole.Console, AnsiConsole.Console) { Variable = _ => null };
        return [$"variable {CommonOptions.ServerVariable}", $"variable {TokenArguments.Variable}", .. Describe("throttle", ThrottleCommand.Create(terminal))];
    }

    public static IEnumerable<string> ReadSettings() =>
    [
        $"file {ServerConfiguration.FileName}",
        $"variable {ServerConfiguration.TokenVariable}",
        .. Engines.Create().SelectMany(engine => engine.ForeignSections).Append(ServerConfiguration.LoggingSection).Select(section => $"section {section}"),
        .. new ServerBuilder(Engines.Create()).Table.All.SelectMany(setting => Describe(setting).Select(fact => $"{setting.Key} {fact}")),
    ];

    private static IEnumerable<string> Describe(string path, Command command) =>
    [
        path,
        .. command.Aliases.Select(alias => $"{path} alias {alias}"),
        .. command.Arguments.Select((argument, i) => Invariant($"{path} argument {i + 1} {argument.Name}, values at most {argument.Arity.MaximumNumberOfValues}")),
        .. command.Arguments.Where(argument => argument.Arity.MinimumNumberOfValues > 0 && !argument.HasDefaultValue).Select(argument => $"{path} requires {argument.Name}"),
        .. command.Options.Where(option => option.Required).Select(option => $"{path} requires {option.Name}"),
        .. command.Options.SelectMany(option => Describe($"{path} {option.Name}", option)),
        .. command.Subcommands.SelectMany(child => Describe($"{path} {child.Name}", child)),
    ];

    private static List<string> Describe(string path, Option option)
    {
        List<string> lines = [path, .. option.Aliases.Select(alias => $"{path} alias {alias}")];
        lines.Add(option.Arity.MinimumNumberOfValues == 0 ? $"{path} works without a value" : $"{path} takes a value");
        if (option.Arity.MaximumNumberOfValues > 1)
        {
            lines.Add($"{path} takes several values");
        }

        if (option.ValueType != typeof(bool))
        {
            lines.AddRange(option.GetCompletions(CompletionContext.Empty).Select(value => $"{path} = {value.Label}"));
        }

        if (option.HasDefaultValue && option.GetDefaultValue() is { } usual and not (false or Array))
        {
            lines.Add(Invariant($"{path} default {usual}"));
        }

        return lines;
    }

    private static List<string> Describe(ServerOption setting)
    {
        var property = setting.Section.Values.GetType().GetProperty((setting.Secret ?? setting).Key.Split(':')[^1])!;
        var type = Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType;
        List<string> facts = [$"is {setting.Name} and {setting.Variable}"];
        facts.AddRange(type.IsEnum ? Enum.GetNames(type).Select(name => $"= {name.ToLowerInvariant()}") : [$"type {(setting.TakesMany ? "List" : type.Name)}"]);

        // A declared default is a sentence, whose wording may change.
        if (setting.Default.Length > 0 && property.GetCustomAttribute<OptionAttribute>()!.Default is null)
        {
            facts.Add($"default {setting.Default}");
        }

        if (property.GetCustomAttribute<RangeAttribute>() is { } range)
        {
            facts.AddRange(Bound("at least", range.Minimum), Bound("at most", range.Maximum));
        }

        return facts;

        string Bound(string side, object value) => type == typeof(TimeSpan)
            ? Invariant($"seconds {side} {TimeSpan.Parse((string)value, CultureInfo.InvariantCulture).TotalSeconds}")
            : Invariant($"{side} {value}");
    }
}
