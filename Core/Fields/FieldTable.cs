using System.Text.Json.Nodes;

namespace Throttle.Core.Fields;

/// <summary>The fields of a <typeparamref name="T"/>, in the order in which they are written.</summary>
/// <param name="usual">An object with the defaults, and with substitutes for required fields.</param>
/// <param name="fields">The fields.</param>
internal sealed class FieldTable<T>(T usual, params Field<T>[] fields)
{
    /// <summary>Completes an object after reading, when a value depends on whether a field was given.</summary>
    public Func<MapReader, T, T>? Completes { get; init; }

    /// <summary>Reports the faults that involve more than one field, as a path and a message.</summary>
    public Action<T, Action<string, string>>? ChecksTogether { get; init; }

    /// <summary>Reads the object that a mapping describes. Faults are recorded, and faulty fields get valid substitutes.</summary>
    public T Read(MapReader from)
    {
        var value = ReadFields(from);
        from.RefuseOthers();
        return value;
    }

    /// <summary>The same as <see cref="Read"/>, for a mapping that has other fields, too.</summary>
    public T ReadFields(MapReader from)
    {
        var value = usual;
        foreach (var field in fields)
        {
            value = field.Read(from, value, usual);
        }

        return Completes is null ? value : Completes(from, value);
    }

    /// <summary>Adds the fields to a JSON object, except those that equal their defaults.</summary>
    public JsonObject Write(T value, JsonObject? to = null)
    {
        to ??= [];
        foreach (var field in fields)
        {
            field.Write(value, usual, to);
        }

        return to;
    }

    /// <summary>Adds the fields as pairs of name and text, including defaults.</summary>
    public void AddTexts(string prefix, T value, List<(string Name, string Text)> to)
    {
        foreach (var field in fields)
        {
            field.AddTexts(prefix, value, to);
        }
    }

    /// <summary>Reports every fault as a path and a message without the final full stop.</summary>
    public void Check(string prefix, string label, T value, Action<string, string> add)
    {
        foreach (var field in fields)
        {
            field.Check(prefix, label, value, usual, add);
        }

        ChecksTogether?.Invoke(value, (path, message) => add(prefix + path, message));
    }

    /// <summary>Appends the fields to a pack.</summary>
    public void Pack(T value, PackWriter to)
    {
        foreach (var field in fields)
        {
            field.Pack(value, usual, to);
        }
    }

    /// <summary>Reads the object that <see cref="Pack"/> wrote.</summary>
    /// <exception cref="FormatException">The object uses something that this version does not know.</exception>
    public T Unpack(PackReader from)
    {
        var value = usual;
        foreach (var field in fields)
        {
            value = field.Unpack(from, value);
        }

        return value;
    }

    /// <summary>Returns the JSON Schema of the object.</summary>
    public JsonObject Schema(JsonObject? first = null)
    {
        var (properties, required) = (first ?? [], new JsonArray([.. (first ?? []).Select(property => (JsonNode)property.Key)]));
        foreach (var field in fields)
        {
            field.AddSchema(properties, required);
        }

        var schema = new JsonObject { ["type"] = "object", ["properties"] = properties };
        if (required.Count > 0)
        {
            schema["required"] = required;
        }

        schema["additionalProperties"] = false;
        return schema;
    }

    /// <summary>Returns the entries of the reference.</summary>
    public IEnumerable<FieldDescription> Describe(string prefix = "") => fields.SelectMany(field => field.Describe(prefix, usual));
}
