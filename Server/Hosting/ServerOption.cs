using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Globalization;
using System.Reflection;
using Throttle.Core;
using Throttle.Core.Time;
using Throttle.Server.Clocks;

namespace Throttle.Server.Hosting;

/// <summary>One option of the server: its names, its range, and the property that holds its value.</summary>
public sealed class ServerOption
{
    /// <summary>The prefix of the environment variables.</summary>
    public const string VariablePrefix = "THROTTLE_";

    private static readonly char[] Separators = [';', ',', ' '];

    private readonly PropertyInfo _property;
    private readonly OptionAttribute _declared;
    private readonly object _holder;
    private string? _given;

    internal ServerOption(OptionSection section, PropertyInfo property, OptionAttribute declared)
    {
        (Section, _property, _declared, _holder) = (section, property, declared, section.Values);
        Key = section.Name.Length == 0 ? property.Name : $"{section.Name}:{property.Name}";
        Default = declared.Default ?? Text(property.GetValue(section.Values));
    }

    private ServerOption(ServerOption secret)
    {
        (Section, Secret, Key, Default) = (secret.Section, secret, secret.Key + SecretFiles.Suffix, "");
        (_holder, _property) = (new PathHolder(), typeof(PathHolder).GetProperty(nameof(PathHolder.Path))!);
        _declared = new($"{secret.Name}-file", "FILE", $"A file that contains the value of {secret.Name}.") { Range = "a path" };
    }

    /// <summary>The section that contains the option.</summary>
    public OptionSection Section { get; }

    /// <summary>The option's name in the configuration, such as <c>Cluster:SiloPort</c>.</summary>
    public string Key { get; }

    /// <summary>The option's name on the command line, such as <c>--silo-port</c>.</summary>
    public string Name => _declared.Name;

    /// <summary>A second name on the command line; null for none.</summary>
    public string? Alias => _declared.Alias;

    /// <summary>The option's environment variable.</summary>
    public string Variable => VariablePrefix + Key.Replace(":", "__", StringComparison.Ordinal);

    /// <summary>The placeholder for the value in the help.</summary>
    public string HelpName => _declared.Value;

    /// <summary>The effect of the option, in a sentence or two.</summary>
    public string Effect => _declared.Effect;

    /// <summary>The default as text; empty for none.</summary>
    public string Default { get; }

    /// <summary>The value of the option if the command line names it without a value; null if it needs one.</summary>
    public string? Implied => _declared.Implied ?? (Type == typeof(bool) ? "true" : null);

    /// <summary>Whether the option accepts several values.</summary>
    public bool TakesMany => Type == typeof(IReadOnlyList<string>);

    /// <summary>The allowed values, in words that follow "use".</summary>
    public string Range => _declared.Range ?? (_property.GetCustomAttribute<RangeAttribute>(), Type) switch
    {
        ({ } range, _) when Type == typeof(TimeSpan) =>
            $"a duration from {Text(TimeSpan.Parse($"{range.Minimum}", CultureInfo.InvariantCulture))} to {Text(TimeSpan.Parse($"{range.Maximum}", CultureInfo.InvariantCulture))}, such as 500ms, 10s or 2m",
        ({ } range, _) => string.Create(CultureInfo.InvariantCulture, $"a whole number from {range.Minimum} to {range.Maximum}"),
        (_, { IsEnum: true }) => string.Join(", ", Enum.GetValues(Type).Cast<object>().Select(Text)),
        _ when Type == typeof(bool) => "true or false",
        _ => "a text",
    };

    /// <summary>The option's key and command-line name, for messages.</summary>
    public string FullName => $"{Key} ({Name})";

    /// <summary>Whether the option was set. A flag that was set to false does not count.</summary>
    public bool IsGiven => _given is not null && !(Type == typeof(bool) && !(bool)_property.GetValue(_holder)!);

    /// <summary>The secret option whose file this option names; null for any other option.</summary>
    internal ServerOption? Secret { get; }

    private Type Type => Nullable.GetUnderlyingType(_property.PropertyType) ?? _property.PropertyType;

    /// <summary>Returns this option and, for a secret, an option for its file, unless the section declares that itself.</summary>
    internal IEnumerable<ServerOption> WithFileOption() =>
        _declared.IsSecret && _holder.GetType().GetProperty(_property.Name + SecretFiles.Suffix) is null ? [this, new(this)] : [this];

    /// <summary>Sets the option from a text.</summary>
    /// <returns>The fault of the text, or null.</returns>
    internal string? Take(string text)
    {
        _given = text;
        if (Convert(text) is not { } value)
        {
            return Fault();
        }

        _property.SetValue(_holder, value);
        return null;
    }

    /// <summary>Checks the current value by the property's annotations, and returns its fault or null.</summary>
    internal string? Check()
    {
        var value = _property.GetValue(_holder);
        return value is null || _property.GetCustomAttributes<ValidationAttribute>().All(annotation => annotation.IsValid(value)) ? null : Fault();
    }

    /// <summary>Returns the message for a value that is not allowed.</summary>
    internal string Fault() => _declared.IsSecret
        ? $"{FullName} cannot be used; use {Range}."
        : $"{FullName} is '{ShownText.Of(_given ?? Text(_property.GetValue(_holder)))}'; use {Range}.";

    private static string Text(object? value) => value switch
    {
        null => "",
        TimeSpan duration => duration < TimeSpan.Zero ? $"{duration}" : Durations.Format(duration.Ticks),
        IEnumerable<string> texts => string.Join(' ', texts),
        Enum or bool => $"{value}".ToLowerInvariant(),
        _ => string.Create(CultureInfo.InvariantCulture, $"{value}"),
    };

    private object? Convert(string text)
    {
        if (Type == typeof(string))
        {
            return text;
        }

        if (TakesMany)
        {
            return text.Split(Separators, StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        }

        if (Type == typeof(TimeSpan))
        {
            return Durations.TryParse(text, out var ticks, out _) ? TimeSpan.FromTicks(ticks) : null;
        }

        if (Type == typeof(DateTimeOffset))
        {
            return string.Equals(text, Implied, StringComparison.OrdinalIgnoreCase) ? TimeProvider.System.GetUtcNow()
                : ClockStart.TryParse(text, out var start) ? start.Instant
                : null;
        }

        if (Type.IsEnum)
        {
            // Enum.Parse would also accept numbers.
            return Enum.GetValues(Type).Cast<object>().FirstOrDefault(value => string.Equals(Text(value), text, StringComparison.OrdinalIgnoreCase));
        }

        try
        {
            return TypeDescriptor.GetConverter(Type).ConvertFromInvariantString(text);
        }
        catch (Exception e) when (e is FormatException or ArgumentException or OverflowException)
        {
            return null;
        }
    }

    private sealed class PathHolder
    {
        public string? Path { get; set; }
    }
}
