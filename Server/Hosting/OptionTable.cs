using System.ComponentModel.DataAnnotations;
using System.Reflection;
using Microsoft.Extensions.Configuration;

namespace Throttle.Server.Hosting;

/// <summary>The options of all parts of a server.</summary>
public sealed class OptionTable
{
    /// <summary>Creates the table from the sections.</summary>
    public OptionTable(params IEnumerable<OptionSection> sections)
    {
        ArgumentNullException.ThrowIfNull(sections);
        Sections = [.. sections];
        All =
        [
            .. from section in Sections
               from property in section.Values.GetType().GetProperties()
               let declared = property.GetCustomAttribute<OptionAttribute>()
               where declared is not null
               from option in new ServerOption(section, property, declared).WithFileOption()
               select option,
        ];
    }

    /// <summary>The sections.</summary>
    public IReadOnlyList<OptionSection> Sections { get; }

    /// <summary>All options, ordered by section.</summary>
    public IReadOnlyList<ServerOption> All { get; }

    /// <summary>Checks options that a program has set in code.</summary>
    /// <exception cref="ArgumentException">A value is out of range, or two values contradict each other. The message lists all faults.</exception>
    public static void Require(OptionSection section)
    {
        if (new OptionTable(section).Check() is { Count: > 0 } faults)
        {
            throw new ArgumentException(string.Join(' ', faults), nameof(section));
        }
    }

    /// <summary>Sets the options from a configuration. An empty value counts as not set.</summary>
    /// <returns>A sentence for each value that cannot be read. Its option keeps its default.</returns>
    public IReadOnlyList<string> Bind(IConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        return [.. All.Select(option => ValueOf(configuration.GetSection(option.Key)) is { Length: > 0 } text ? option.Take(text) : null).OfType<string>()];
    }

    /// <summary>
    /// Checks each value by the property's annotations. Sections without a fault then check the combination of their values. Their messages
    /// contain names of properties in braces. A result without a message means that the value is not allowed.
    /// </summary>
    /// <returns>A sentence for each fault.</returns>
    public IReadOnlyList<string> Check()
    {
        var faults = All.ToDictionary(option => option, option => option.Check());
        return
        [
            .. faults.Values.OfType<string>(),
            .. from section in Sections
               where section.Values is IValidatableObject
               from result in ((IValidatableObject)section.Values).Validate(new ValidationContext(section.Values))
               let members = All.Where(option => option.Section == section && result.MemberNames.Contains(option.Key.Split(':')[^1], StringComparer.Ordinal)).ToList()
               where members.TrueForAll(option => faults[option] is null)
               select result.ErrorMessage is { Length: > 0 } message ? WithNames(message, section) : members[0].Fault(),
        ];
    }

    internal static string? ValueOf(IConfigurationSection section) =>
        section.Value ?? (section.GetChildren().Select(child => child.Value).ToList() is { Count: > 0 } items ? string.Join(';', items) : null);

    private string WithNames(string message, OptionSection section) => All.Where(option => option.Section == section).Aggregate(
        message, (text, option) => text.Replace($"{{{option.Key.Split(':')[^1]}}}", option.FullName, StringComparison.Ordinal));
}
