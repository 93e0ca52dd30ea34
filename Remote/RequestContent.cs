using Throttle.Core;

namespace Throttle.Remote;

/// <summary>The part of a request that decides which rules and buckets it needs. Requests with equal content can use the same permits.</summary>
internal readonly struct RequestContent : IEquatable<RequestContent>
{
    private readonly Attributes _attributes;
    private readonly string? _rule;
    private readonly string? _key;
    private readonly int _hash;

    public RequestContent(in ThrottleRequest request)
    {
        (_attributes, _rule, _key) = (request.Attributes, request.Rule, request.Key);
        var hash = default(HashCode);
        hash.Add(_rule);
        hash.Add(_key);
        for (var i = 0; i < _attributes.Count; i++)
        {
            hash.Add(_attributes[i].Name);
            hash.Add(_attributes[i].Value);
        }

        _hash = hash.ToHashCode();
    }

    /// <summary>The request without cost, wait and id.</summary>
    public ThrottleRequest Request => new(_attributes) { Rule = _rule, Key = _key };

    public bool Equals(RequestContent other)
    {
        if (_hash != other._hash || _attributes.Count != other._attributes.Count || _attributes.Ignores != other._attributes.Ignores
            || !string.Equals(_rule, other._rule, StringComparison.Ordinal) || !string.Equals(_key, other._key, StringComparison.Ordinal))
        {
            return false;
        }

        if (_attributes.Spellings != other._attributes.Spellings || !_attributes.Aliases.SequenceEqual(other._attributes.Aliases))
        {
            return false;
        }

        for (var i = 0; i < _attributes.Count; i++)
        {
            if (_attributes[i] != other._attributes[i])
            {
                return false;
            }
        }

        return true;
    }

    public override bool Equals(object? obj) => obj is RequestContent other && Equals(other);

    public override int GetHashCode() => _hash;
}
