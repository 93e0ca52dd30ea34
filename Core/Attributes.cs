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
    // No attribute has this name.
    private const string PlanAlias = "";

    private readonly (string Name, string Value) _first;

    // The aliases follow the attributes. A field for them would enlarge every request.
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

    private Attributes((string Name, string Value)[] all, int count, in Attributes like)
    {
        _first = count > 0 ? all[0] : default;
        _all = all;
        Count = count;
        Ignores = like.Ignores;
        AreBoundInKeys = like.AreBoundInKeys;
        Spellings = like.Spellings;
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
    public IgnoredSpelling Ignores { get; internal init; }

    /// <summary>Whether long values are shortened in bucket keys; see <see cref="BoundInKeys"/>.</summary>
    internal bool AreBoundInKeys { get; private init; }

    /// <summary>The differences in spelling under which the request also counts.</summary>
    internal OtherSpellings Spellings { get; init; }

    /// <summary>Whether a condition also holds by an alias. That is true only in a reading; see <see cref="Readings"/>.</summary>
    internal bool MatchesAliases { get; init; }

    /// <summary>
    /// Other values of attributes that lead to the same handler, such as a path without its base. They are as written, whatever
    /// <see cref="Ignores"/> says. A key takes the first alias of a path that its rule matches, and else the path itself.
    /// </summary>
    internal ReadOnlySpan<(string Name, string Value)> Aliases => _all is null ? [] : _all.AsSpan(Count);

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

        (string Name, string Value)[]? changed = null;
        for (var i = 0; i < Count; i++)
        {
            var (name, value) = this[i];
            var normal = Spelling.OfValue(name, value, ignored);
            if (!string.Equals(normal, value, StringComparison.Ordinal))
            {
                changed ??= CopyAll();
                changed[i].Value = normal;
            }
        }

        var normalized = changed is null ? this : new Attributes(changed, Count, this);
        return normalized with { Ignores = ignored };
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

    /// <summary>Returns the first alias of an attribute; null if it has none.</summary>
    internal string? FindAlias(string name)
    {
        foreach (var alias in Aliases)
        {
            if (alias.Name == name)
            {
                return alias.Value;
            }
        }

        return null;
    }

    /// <summary>Returns the value that chooses a limit, in the spelling from <see cref="WithPlan"/>.</summary>
    internal string? FindPlan(string name)
    {
        var value = Find(name);
        if (FindAlias(PlanAlias) is not { } plan)
        {
            return value;
        }

        return Spelling.OfValue(name, plan, Ignores).Equals(value, StringComparison.OrdinalIgnoreCase) ? plan : value;
    }

    /// <summary>Returns these attributes with the name of a plan, which one of their values has in another spelling.</summary>
    internal Attributes WithPlan(string plan) => WithSpellings(OtherSpellings.None, [(PlanAlias, plan)]);

    /// <summary>Returns these attributes for rules that also count other spellings.</summary>
    /// <param name="spellings">The differences that may not matter.</param>
    /// <param name="aliases">Replaces <see cref="Aliases"/>. Each has the name of one of the attributes.</param>
    internal Attributes WithSpellings(OtherSpellings spellings, ReadOnlySpan<(string Name, string Value)> aliases = default)
    {
        var flags = aliases.IsEmpty ? spellings & ~OtherSpellings.Aliases : spellings | OtherSpellings.Aliases;
        if (aliases.IsEmpty && Aliases.IsEmpty)
        {
            return this with { Spellings = flags };
        }

        var all = new (string Name, string Value)[Count + aliases.Length];
        for (var i = 0; i < Count; i++)
        {
            all[i] = this[i];
        }

        aliases.CopyTo(all.AsSpan(Count));
        return new Attributes(all, Count, this) { Spellings = flags };
    }

    /// <summary>Returns other attributes, which are compared and put into keys like these, but have no other spellings.</summary>
    internal Attributes WithValues((string Name, string Value)[] items) =>
        new(items, items.Length, this) { Spellings = OtherSpellings.None };

    /// <summary>Returns these attributes behind others, which replace those of their names.</summary>
    internal Attributes Behind(ReadOnlySpan<(string Name, string Value)> first) =>
        new Attributes([.. first, .. CopyAll()], first.Length + Count, this).Ignoring(Ignores);

    private (string Name, string Value)[] CopyAll() => _all is not null ? [.. _all] : Count == 0 ? [] : [_first];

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
