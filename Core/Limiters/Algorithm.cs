using System.ComponentModel;
using System.Text.Json.Nodes;
using Throttle.Core.Fields;

namespace Throttle.Core.Limiters;

/// <summary>
/// Describes a limiting algorithm by its name and its fields. Reading, writing, validating, comparing, packing and documenting its numbers
/// are all derived from the fields. <see cref="Algorithms"/> lists every algorithm.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class Algorithm
{
    private protected Algorithm(string name, string summary, StateKind[] stateKinds)
    {
        (Name, Summary, StateKinds) = (name, summary, stateKinds);
    }

    /// <summary>The name in rule files, such as <c>token-bucket</c>.</summary>
    public string Name { get; }

    /// <summary>What the algorithm does, in one sentence.</summary>
    public string Summary { get; }

    /// <summary>The formats in which the states of its buckets are saved.</summary>
    public IReadOnlyList<StateKind> StateKinds { get; }

    /// <summary>Returns the fields of the algorithm for the reference, in the order in which they are written.</summary>
    public abstract IEnumerable<FieldDescription> Describe();

    /// <inheritdoc/>
    public override string ToString() => Name;

    /// <summary>Reads the numbers. Faults are recorded, and faulty fields get valid substitutes.</summary>
    internal abstract LimiterSpec Read(MapReader from);

    /// <summary>Adds the numbers to a JSON object, except those that equal their defaults.</summary>
    internal abstract void Write(LimiterSpec spec, JsonObject to);

    /// <summary>Adds the numbers as pairs of name and text.</summary>
    internal abstract void AddTexts(string prefix, LimiterSpec spec, List<(string Name, string Text)> to);

    /// <summary>Reports every fault as a path and a message without the final full stop.</summary>
    internal abstract void Check(string prefix, LimiterSpec spec, Action<string, string> add);

    /// <summary>Appends the numbers to a packed rule.</summary>
    internal abstract void Pack(LimiterSpec spec, PackWriter to);

    /// <summary>Reads the numbers that <see cref="Pack"/> wrote.</summary>
    /// <exception cref="FormatException">They use something that this version does not know.</exception>
    internal abstract LimiterSpec Unpack(PackReader from);

    /// <summary>Returns the JSON Schema of a limit with this algorithm.</summary>
    internal abstract JsonObject Schema();
}
