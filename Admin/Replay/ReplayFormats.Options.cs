namespace Throttle.Server.Replay;

/// <content>Formats by the options of <c>throttle replay</c>.</content>
public sealed partial class ReplayFormats
{
    /// <summary>Returns the format that the options of <c>throttle replay</c> describe; null to go by the first line that can be read.</summary>
    /// <param name="name">One of <see cref="Names"/>, or a pattern in the syntax of nginx's log_format.</param>
    /// <param name="at">The field with the time, for JSON lines; null for none.</param>
    /// <param name="attributes">Attributes and their fields, for JSON lines, such as <c>ip=client.address</c>.</param>
    /// <exception cref="FormatException">There is no such format.</exception>
    public IReplayFormat? Parse(string name, string? at, IReadOnlyList<string> attributes)
    {
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(attributes);
        if (at is not null || attributes.Count > 0)
        {
            return WithFields(name, at, attributes);
        }

        // These two are the names from before version 0.1.0.
        name = name switch { "log" => Combined, "json" => JsonLines, _ => name };
        if (!name.Contains('$', StringComparison.Ordinal))
        {
            return Names.Contains(name, StringComparer.Ordinal)
                ? Find(name)
                : throw new FormatException($"--format is '{name}'; use {string.Join(", ", Names)}, or a pattern such as '$remote_addr [$time_local] \"$request\" $status'.");
        }

        try
        {
            return PatternFormat.Parse(name, Form);
        }
        catch (FormatException e)
        {
            throw new FormatException($"--format is '{name}': {e.Message}.", e);
        }
    }

    private JsonFieldsFormat WithFields(string name, string? at, IReadOnlyList<string> attributes)
    {
        List<(string Name, LogField Field)> fields = at is null ? [] : [(at, new LogField(PartKind.At, ""))];
        foreach (var text in attributes)
        {
            var equals = text.IndexOf('=', StringComparison.Ordinal);
            fields.Add(equals > 0 && equals < text.Length - 1
                ? (text[(equals + 1)..], LogField.For(text[..equals], text[(equals + 1)..]))
                : throw new FormatException($"--attribute is '{text}'; use NAME=FIELD, such as ip=client.address."));
        }

        return name switch
        {
            Auto when at is not null => new(new("JSON lines with these fields", at), fields, Form),
            Auto => throw new FormatException("--attribute needs --at, or a --format with named fields, such as csv or nginx-json; add one of them."),
            _ => Find(name) is JsonFieldsFormat known
                ? new(known.Log, fields, Form)
                : throw new FormatException($"--at and --attribute are for JSON lines, CSV and W3C logs, and --format is '{name}'; leave it out."),
        };
    }
}
