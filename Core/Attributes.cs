using System.Collections;
using System.Runtime.CompilerServices;
using Throttle.Core.Rules;
using Throttle.Core.Rules.Matching;

namespace Throttle.Core;

/// <summary>
/// What is known about a request, as names and values: <c>[("user", "42"), ("path", "/api/x")]</c>. Names are case-sensitive. If a name
/// occurs twice, the first value counts. A single attribute needs no allocation.
/// </summary>
[CollectionBuilder(typeof(AttributesBuilder), nameof(AttributesBuilder.Create))]
public readonly struct Attributes : IReadOnlyCollection<(string Name, string Value)>, IEquatable<Attributes>
{
    private readonly (string Name, string Value) _first;
    private readonly (string Name, string Value)[]? _all;

    internal Attributes(ReadOnlySpan<(string Name, string Value)> items)
    {
        Count = items.Length;
        if (Count > 0)
        {
            _first = items[0];
        }

        if (Count > 1)
        {
            _all = items.ToArray();
        }

        foreach (var (name, value) in items)
        {
            ArgumentNullException.ThrowIfNull(name);
            ArgumentNullException.ThrowIfNull(value);
        }
    }

    /// <summary>Creates a single attribute.</summary>
    public Attributes(string name, string value)
    {
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(value);
        _first = (name, value);
        Count = 1;
    }

    /// <summary>The number of attributes.</summary>
    public int Count { get; }

    /// <summary>The spelling differences that rule patterns ignore; none unless <see cref="Ignoring"/> was called.</summary>
    public IgnoredSpelling Ignores { get; private init; }

    /// <summary>Whether long values are shortened in bucket keys; see <see cref="BoundInKeys"/>.</summary>
    internal bool AreBoundInKeys { get; private init; }

    /// <summary>The attribute at an index, from 0.</summary>
    public (string Name, string Value) this[int index] =>
        (uint)index < (uint)Count
            ? _all is null ? _first : _all[index]
            : throw new ArgumentOutOfRangeException(nameof(index), index, $"index is {index}; use 0 to {Count - 1}.");

    public static bool operator ==(Attributes left, Attributes right) => left.Equals(right);

    public static bool operator !=(Attributes left, Attributes right) => !left.Equals(right);

    /// <summary>Whether both have the same value for every name, in any order.</summary>
    public bool Equals(Attributes other) => Count == other.Count && AgreesWith(other) && other.AgreesWith(this);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is Attributes other && Equals(other);

    /// <inheritdoc/>
    public override int GetHashCode()
    {
        var hash = 0;
        for (var i = 0; i < Count; i++)
        {
            hash ^= IsOverruled(i) ? 0 : this[i].GetHashCode();
        }

        return hash;
    }

    /// <summary><c>user '42', path '/api/x'</c>.</summary>
    public override string ToString()
    {
        var texts = new List<string>();
        for (var i = 0; i < Count; i++)
        {
            texts.Add($"{ShownText.Of(this[i].Name)} '{ShownText.Of(this[i].Value)}'");
        }

        return texts.Count == 0 ? "no attributes" : string.Join(", ", texts);
    }

    /// <summary>Returns the value of the first attribute with this name, or null.</summary>
    public string? Find(string name)
    {
        if (Count > 0 && string.Equals(_first.Name, name, StringComparison.Ordinal))
        {
            return _first.Value;
        }

        foreach (var item in _all.AsSpan())
        {
            if (string.Equals(item.Name, name, StringComparison.Ordinal))
            {
                return item.Value;
            }
        }

        return null;
    }

    /// <summary>
    /// Returns these attributes for rules that ignore some spelling differences. The values of <c>host</c>, <c>method</c>, <c>proto</c> and
    /// <c>path</c> are normalized as the flags say, so that requests that differ only in spelling share a bucket.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="ignored"/> is not a combination of the flags.</exception>
    public Attributes Ignoring(IgnoredSpelling ignored)
    {
        if (ignored is < IgnoredSpelling.None or > (IgnoredSpelling.Names | IgnoredSpelling.PathCase | IgnoredSpelling.LastSlash))
        {
            throw new ArgumentOutOfRangeException(nameof(ignored), ignored, $"ignored is {(int)ignored}; use a combination of the flags of IgnoredSpelling.");
        }

        var items = new (string Name, string Value)[Count];
        for (var i = 0; i < items.Length; i++)
        {
            var (name, value) = this[i];
            items[i] = (name, Spelling.OfValue(name, value, ignored));
        }

        return new Attributes(items) { Ignores = ignored, AreBoundInKeys = AreBoundInKeys };
    }

    /// <summary>
    /// Returns these attributes for endpoints whose clients choose the values. Rules match the whole values. In a bucket's key, a value of
    /// more than 1,000 characters becomes its first 900 characters and 32 digits of its SHA-256 hash. So keys stay short, and different
    /// values still have different keys.
    /// </summary>
    public Attributes BoundInKeys() => this with { AreBoundInKeys = true };

    /// <inheritdoc/>
    public IEnumerator<(string Name, string Value)> GetEnumerator()
    {
        for (var i = 0; i < Count; i++)
        {
            yield return this[i];
        }
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private bool AgreesWith(in Attributes other)
    {
        for (var i = 0; i < Count; i++)
        {
            if (!string.Equals(this[i].Value, other.Find(this[i].Name), StringComparison.Ordinal) && !IsOverruled(i))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Whether an earlier attribute has the same name.</summary>
    private bool IsOverruled(int index)
    {
        for (var i = 0; i < index; i++)
        {
            if (string.Equals(this[i].Name, this[index].Name, StringComparison.Ordinal))
            {
                return true;
            }
        }

        return false;
    }
}
