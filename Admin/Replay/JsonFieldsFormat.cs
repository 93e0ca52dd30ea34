using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text.Json;

namespace Throttle.Server.Replay;

/// <summary>JSON lines as other programs write them: fields become attributes by a table, by the command line, or by both.</summary>
/// <param name="log">The table.</param>
/// <param name="given">Fields by name that count before all others; <c>a.b</c> is the field b of the object a.</param>
/// <param name="form">How the application reads paths.</param>
internal sealed class JsonFieldsFormat(JsonLog log, IReadOnlyList<(string Name, LogField Field)> given, RequestForm form) : IReplayFormat
{
    /// <summary>The fault of a line that is one of the program's own messages.</summary>
    public const string NotARequest = "the line is a message, not a request";

    private readonly (string Name, LogField Field)[] _fields = [.. given, .. log.Fields];
    private readonly HashSet<string> _ofLog = [.. log.Fields.Select(one => one.Name)];

    /// <inheritdoc/>
    public string Name => log.Name;

    public JsonLog Log => log;

    /// <summary>The fields that the user has named.</summary>
    public IReadOnlyList<(string Name, LogField Field)> Given => given;

    /// <summary>Returns those of some fields that have a value in a line that could be read.</summary>
    public static List<string> PresentIn(ReadOnlySpan<byte> line, IEnumerable<string> paths)
    {
        var reader = new Utf8JsonReader(line);
        var root = JsonElement.ParseValue(ref reader);
        return [.. paths.Where(path => Find(root, path) is { ValueKind: not (JsonValueKind.Object or JsonValueKind.Null) })];
    }

    /// <inheritdoc/>
    public bool TryReadInstant(ReadOnlySpan<byte> line, out long at, [NotNullWhen(false)] out string? fault)
    {
        var request = new RecordedRequest(form);
        var isRead = TryRead(line, request, out fault);
        at = request.At ?? 0;
        return isRead;
    }

    /// <inheritdoc/>
    public ReplayEntry Read(ReadOnlySpan<byte> line)
    {
        var request = new RecordedRequest(form);
        return TryRead(line, request, out var fault) ? request.ToEntry(isCutOff: false) : throw new FormatException(fault);
    }

    private bool TryRead(ReadOnlySpan<byte> line, RecordedRequest request, [NotNullWhen(false)] out string? fault)
    {
        try
        {
            var reader = new Utf8JsonReader(line);
            using var document = JsonDocument.ParseValue(ref reader);
            fault = reader.Read() ? "more than one JSON value"
                : document.RootElement.ValueKind != JsonValueKind.Object ? "not a JSON object"
                : log.IsMessage?.Invoke(document.RootElement) == true ? NotARequest
                : Add(document.RootElement, request);
        }
        catch (JsonException e)
        {
            fault = string.Create(CultureInfo.InvariantCulture, $"not JSON, from byte {(e.BytePositionInLine ?? 0) + 1} on");
        }
        catch (InvalidOperationException)
        {
            // The reader throws this for invalid Unicode, such as half a surrogate pair.
            fault = "text that is not valid Unicode";
        }

        return fault is null;
    }

    private string? Add(JsonElement line, RecordedRequest request)
    {
        foreach (var (path, field) in _fields)
        {
            if (Find(line, path) is { } element && AddValue(element, field, request) is { } fault)
            {
                return $"{path}: {fault}";
            }
        }

        return AddEach(line, parent: null, log.FieldOf, request)
            ?? (log.Headers is not null && Find(line, log.Headers) is { ValueKind: JsonValueKind.Object } headers
                ? AddEach(headers, log.Headers, LogField.OfHeader, request)
                : null)
            ?? (request.At is null ? request.DateFault ?? $"no time in {TimeFields}" : null);
    }

    private string? AddEach(JsonElement fields, string? parent, Func<string, LogField?>? fieldOf, RecordedRequest request)
    {
        foreach (var property in fieldOf is null ? default : fields.EnumerateObject())
        {
            var name = property.Name;
            if (_ofLog.Contains(name) || fieldOf!(name) is not { } field)
            {
                continue;
            }

            if (field.Kind is PartKind.ClientHeader)
            {
                var path = LineText.Excerpt(parent is null ? name : $"{parent}.{name}");
                field = field with { OptionsAsClient = $"--format {Name} -a 'ip={path}'" };
            }

            if (AddValue(property.Value, field, request) is { } fault)
            {
                return $"{name}: {fault}";
            }
        }

        return null;
    }

    private string TimeFields => given.FirstOrDefault(one => one.Field.Kind == PartKind.At).Name ?? log.TimeFields;

    private static string? AddValue(JsonElement element, LogField field, RecordedRequest request)
    {
        // Each proxy may add a header line of its own.
        var text = field.Kind is PartKind.ForwardedFor && element.ValueKind is JsonValueKind.Array
            ? string.Join(", ", element.EnumerateArray().Select(TextOf))
            : TextOf(element);
        return text is null || request.TryAdd(field, text, out var fault) ? null : fault;
    }

    /// <summary>The field of this name; else the way into objects that its dots describe.</summary>
    private static JsonElement? Find(JsonElement from, string path)
    {
        if (from.ValueKind != JsonValueKind.Object)
        {
            return null;
        }

        if (from.TryGetProperty(path, out var found))
        {
            return found;
        }

        var dot = path.IndexOf('.', StringComparison.Ordinal);
        return dot > 0 && from.TryGetProperty(path[..dot], out var inner) ? Find(inner, path[(dot + 1)..]) : null;
    }

    /// <summary>Returns the first item of a list, because header fields are often lists; null for an object and for nothing.</summary>
    private static string? TextOf(JsonElement element) => element.ValueKind switch
    {
        JsonValueKind.String => element.GetString(),
        JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False => element.GetRawText(),
        JsonValueKind.Array when element.GetArrayLength() > 0 => TextOf(element[0]),
        _ => null,
    };
}
