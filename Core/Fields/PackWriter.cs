using System.ComponentModel;

namespace Throttle.Core.Fields;

/// <summary>Collects values as numbers and texts, for wires and storage.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PackWriter
{
    /// <summary>Announces a field that is newer than release 0.1.0. No valid field has this value.</summary>
    internal const long ExtensionMark = long.MinValue;

    private readonly List<long> _numbers = [];
    private readonly List<string?> _texts = [];

    public long[] Numbers => [.. _numbers];

    public string?[] Texts => [.. _texts];

    /// <summary>Whether the pack is for a reader of release 0.1.0, and therefore leaves out newer fields.</summary>
    internal bool OmitsExtensions { get; init; }

    /// <summary>The name of the first field that release 0.1.0 does not know; null if there is none.</summary>
    internal string? FirstExtension { get; private set; }

    public void Add(long number) => _numbers.Add(number);

    public void Add(string? text) => _texts.Add(text);

    public void Add(ValueList<string> texts)
    {
        Add(texts.Count);
        _texts.AddRange(texts);
    }

    /// <summary>Announces a field that is newer than release 0.1.0.</summary>
    /// <returns>Whether its value must follow.</returns>
    internal bool TryAddExtension(string name)
    {
        FirstExtension ??= name;
        if (!OmitsExtensions)
        {
            Add(ExtensionMark);
            Add(name);
        }

        return !OmitsExtensions;
    }
}
