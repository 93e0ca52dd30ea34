using System.ComponentModel;

namespace Throttle.Server.Hosting;

/// <summary>
/// Makes a property an option of the server. The command line, its help, the keys of <c>appsettings.json</c>, the environment variables and
/// <c>docs/settings.md</c> are derived from this attribute and from the property's type, default and <c>[Range]</c>.
/// </summary>
/// <param name="name">The name on the command line, such as <c>--silo-port</c>.</param>
/// <param name="value">The placeholder for the value in the help, such as <c>PORT</c>.</param>
/// <param name="effect">The effect of the option, in a sentence or two.</param>
[AttributeUsage(AttributeTargets.Property)]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class OptionAttribute(string name, string value, string effect) : Attribute
{
    /// <summary>The name on the command line.</summary>
    public string Name => name;

    /// <summary>The placeholder for the value in the help.</summary>
    public string Value => value;

    /// <summary>The effect of the option, in a sentence or two.</summary>
    public string Effect => effect;

    /// <summary>A second name on the command line, such as <c>-u</c>; null for none.</summary>
    public string? Alias { get; init; }

    /// <summary>The value of the option if the command line names it without a value; null if it needs one. For a flag this is <c>true</c>.</summary>
    public string? Implied { get; init; }

    /// <summary>The allowed values, in words that follow "use"; null if they follow from the type and <c>[Range]</c>.</summary>
    public string? Range { get; init; }

    /// <summary>The default in words, for a property without a default value; null for none.</summary>
    public string? Default { get; init; }

    /// <summary>Whether messages must not repeat the value. A secret also gets an option <c>NAME-file</c>, which reads it from a file.</summary>
    public bool IsSecret { get; init; }
}
