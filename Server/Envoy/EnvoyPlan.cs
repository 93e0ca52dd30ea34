namespace Throttle.Server.Envoy;

/// <summary>The limits that apply to the descriptors of a request.</summary>
internal sealed class EnvoyPlan
{
    private EnvoyPlan(EnvoyMatch?[] matches, bool[] isUnlimited) => (Matches, IsUnlimited) = (matches, isUnlimited);

    /// <summary>The limit of each descriptor, in order; null if none applies.</summary>
    public EnvoyMatch?[] Matches { get; }

    /// <summary>Whether an unlimited limit applies to each descriptor.</summary>
    public bool[] IsUnlimited { get; }

    /// <summary>Matches all descriptors, and then removes the limits that other limits of the same request replace.</summary>
    public static EnvoyPlan Of(EnvoyConfig config, EnvoyRequest request)
    {
        var matches = new EnvoyMatch?[request.Descriptors.Length];
        var isUnlimited = new bool[matches.Length];
        HashSet<(string Name, bool IsShadow)>? replaced = null;
        for (var i = 0; i < matches.Length; i++)
        {
            if (config.Match(request.Domain, request.Descriptors[i]) is not { } match)
            {
                continue;
            }

            // An unlimited limit also replaces others. A limit in shadow mode replaces only its like, and a further reading of a path none.
            foreach (var name in request.Descriptors[i].IsAdded ? [] : match.Limit.Replaces)
            {
                (replaced ??= []).UnionWith([(name, true), (name, match.Limit.IsShadow)]);
            }

            isUnlimited[i] = match.Limit.IsUnlimited;
            matches[i] = match.Limit.IsUnlimited ? null : match;
        }

        for (var i = 0; replaced is not null && i < matches.Length; i++)
        {
            if (matches[i] is { Limit.Name.Length: > 0 } named && replaced.Contains((named.Limit.Name, named.Limit.IsShadow)))
            {
                matches[i] = null;
            }
        }

        return new EnvoyPlan(matches, isUnlimited);
    }
}
