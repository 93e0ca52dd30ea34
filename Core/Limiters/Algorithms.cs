using System.ComponentModel;

namespace Throttle.Core.Limiters;

/// <summary>The list of all algorithms.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Algorithms
{
    static Algorithms() => Check(All);

    /// <summary>Every algorithm, in the order of the reference.</summary>
    public static IReadOnlyList<Algorithm> All { get; } =
    [
        TokenBucketSpec.Definition,
        GcraSpec.Definition,
        LeakyBucketSpec.Definition,
        FixedWindowSpec.Definition,
        SlidingLogSpec.Definition,
        SlidingWindowSpec.Definition,
        SpacingSpec.Definition,
        ConcurrencySpec.Definition,
        QueueSpec.Definition,
        CreditsSpec.Definition,
        FairShareSpec.Definition,
        UnlimitedSpec.Definition,
        BlockSpec.Definition,
    ];

    /// <summary>Returns the algorithm with this name, or null. Names are case-sensitive.</summary>
    public static Algorithm? Find(string? name)
    {
        foreach (var algorithm in All)
        {
            if (string.Equals(algorithm.Name, name, StringComparison.Ordinal))
            {
                return algorithm;
            }
        }

        return null;
    }

    /// <summary>Throws if two algorithms have the same name, or two state formats have the same number.</summary>
    /// <exception cref="InvalidOperationException">There is a duplicate; the message names both.</exception>
    internal static void Check(IReadOnlyList<Algorithm> algorithms)
    {
        var names = new HashSet<string>(StringComparer.Ordinal);
        var kinds = new Dictionary<byte, StateKind>();
        foreach (var algorithm in algorithms)
        {
            if (!names.Add(algorithm.Name))
            {
                throw new InvalidOperationException($"Two algorithms are named '{algorithm.Name}'; give each a name of its own.");
            }

            foreach (var kind in algorithm.StateKinds)
            {
                if (kinds.TryGetValue(kind.Number, out var other) && other != kind)
                {
                    throw new InvalidOperationException($"The forms of states '{other.Name}' and '{kind.Name}' both have the number {kind.Number}; give each its own.");
                }

                kinds[kind.Number] = kind;
            }
        }
    }
}
