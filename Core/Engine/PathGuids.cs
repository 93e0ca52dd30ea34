using Throttle.Core.Buckets.Ops;
using Throttle.Core.Rules;

namespace Throttle.Core.Engine;

/// <summary>Finds the named keys that spell a GUID from a name in braces unlike the middleware, which writes it in lower case.</summary>
/// <remarks>
/// Such a key cannot be converted: a request may have its own attribute of that name, and stored buckets have that attribute's spelling.
/// </remarks>
internal static class PathGuids
{
    /// <summary>Returns the middleware's key if a key differs from it only by capitals; otherwise null.</summary>
    public static string? FindLowerKey(RuleSet set, int index, string key) =>
        FindTypedKey(set, index, key) is { } typed && typed.Length == key.Length ? typed : null;

    /// <summary>Returns the middleware's key if a rule, or one that overflows into it, has that key in use; otherwise null.</summary>
    /// <remarks>Only that tells a GUID without dashes from any other 32 digits.</remarks>
    public static async ValueTask<string?> FindUsedKeyAsync(
        IThrottle throttle, RuleSet set, int index, string key, CancellationToken cancellationToken)
    {
        if (FindTypedKey(set, index, key) is not { } typed)
        {
            return null;
        }

        foreach (var head in Enumerable.Range(0, set.Rules.Length).Where(head => set.ChainOf(head).Contains(index)))
        {
            var standing = await throttle.RunAsync(set.Rules[head].Id, typed, new StandingOp(), cancellationToken).ConfigureAwait(false);
            if (standing?.Value is { IsUsed: true })
            {
                return typed;
            }
        }

        return null;
    }

    /// <summary>Returns a sentence with the fix if a key has capitals, or if the middleware's key is in use; otherwise null.</summary>
    public static async ValueTask<string?> FindWarningAsync(
        IThrottle throttle, RuleSet set, int index, string key, CancellationToken cancellationToken)
    {
        var typed = FindLowerKey(set, index, key);
        typed ??= await FindUsedKeyAsync(throttle, set, index, key, cancellationToken).ConfigureAwait(false);
        return WarningFor(typed);
    }

    /// <summary>Returns the sentence that recommends the middleware's key; null for null.</summary>
    public static string? WarningFor(string? typed) =>
        typed is null ? null : $"The middleware writes a typed GUID in lower case and with dashes; use '{ShownText.Of(typed)}'.";

    private static string? FindTypedKey(RuleSet set, int index, string key)
    {
        var parameters = set.ParametersOf(index);
        if (parameters.Length == 0)
        {
            return null;
        }

        var parts = set.Rules[index].Key;
        var typed = key;
        foreach (var (part, value) in parts.Zip(parts.Count > 1 ? BucketKey.Split(key) : [key]))
        {
            if (parameters.Contains(part.Attribute) && !part.Hashes && Guid.TryParse(value, out var guid))
            {
                typed = typed.Replace(value, $"{guid}", StringComparison.Ordinal);
            }
        }

        return typed == key ? null : typed;
    }
}
