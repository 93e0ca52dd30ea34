using Throttle.Core.Rules;
using Throttle.Core.Rules.Matching;

namespace Throttle.Core.Engine;

/// <summary>Finds the written keys whose buckets a client can begin, because they are the normal keys of other requests.</summary>
/// <remarks>
/// A POST to <c>/orders/007</c> that finds no handler has that key, and a GET has the normal key <c>/orders/7</c>. Such a bucket looks like
/// one that 0.4.0 has stored. So it stays in force, but the request also counts under its normal key.
/// </remarks>
internal static class SeededKeys
{
    /// <param name="own">The call with the written key.</param>
    /// <param name="normalKey">The normal key.</param>
    /// <param name="request">The attributes of the request.</param>
    public static bool MayInclude(in BucketCall own, string normalKey, in Attributes request)
    {
        var written = KeySpellings.ValuesOf(own.Rule, own.Key);
        var normal = KeySpellings.ValuesOf(own.Rule, normalKey);
        foreach (var (place, part) in own.Rule.Key.Index())
        {
            if (written[place] != normal[place] && DependsOnContext(part.Attribute, request))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Whether another request with the same value can lack the alias. The lines of a header read like one with commas.</summary>
    private static bool DependsOnContext(string name, in Attributes request)
    {
        if (request.FindAlias(name) is null || request.Find(name) is not { } value)
        {
            return false;
        }

        return Spelling.IsPath(name) ? !LacksOnlyBase(name, value, request) : value.Contains(',', StringComparison.Ordinal);
    }

    /// <summary>Every request without the prefix of <c>UsePathBase</c> gets it in its normal key.</summary>
    private static bool LacksOnlyBase(string name, string path, in Attributes request) =>
        request.Spellings.HasFlag(OtherSpellings.FixedBase)
        && !request.Spellings.HasFlag(OtherSpellings.Parameters)
        && request.Aliases is [_, var bare, ..]
        && Spelling.OfValue(name, bare.Value, request.Ignores) == path;
}
