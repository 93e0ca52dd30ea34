using System.Text.Json.Nodes;

namespace Throttle.Core.Fields;

/// <summary>
/// One field of a <typeparamref name="T"/>. Reading, writing, comparing, validating, the wire format, the schema and the reference are
/// derived from it.
/// </summary>
internal abstract class Field<T>
{
    /// <summary>Reads the field into a copy of <paramref name="value"/>.</summary>
    public abstract T Read(MapReader from, T value, T usual);

    /// <summary>Writes the field, unless its value equals the default.</summary>
    public abstract void Write(T value, T usual, JsonObject to);

    /// <summary>Adds the field as pairs of name and text.</summary>
    public abstract void AddTexts(string prefix, T value, List<(string Name, string Text)> to);

    /// <summary>Reports the faults of the field as a path and a message.</summary>
    /// <param name="prefix">Precedes the field's name in paths.</param>
    /// <param name="label">Precedes the field's name in messages.</param>
    /// <param name="value">The value.</param>
    /// <param name="usual">The defaults.</param>
    /// <param name="add">Receives the path and the message.</param>
    public abstract void Check(string prefix, string label, T value, T usual, Action<string, string> add);

    /// <summary>Appends the field to a pack.</summary>
    public abstract void Pack(T value, T usual, PackWriter to);

    /// <summary>Reads what <see cref="Pack"/> wrote into a copy of <paramref name="value"/>.</summary>
    public abstract T Unpack(PackReader from, T value);

    /// <summary>Adds the field to a JSON Schema.</summary>
    public abstract void AddSchema(JsonObject properties, JsonArray required);

    /// <summary>Returns the entries of the field in the reference.</summary>
    public abstract IEnumerable<FieldDescription> Describe(string prefix, T usual);
}
