namespace Throttle.Tests.Harness.Faults;

/// <summary>A key that the load asks for.</summary>
/// <param name="Durability">The durability of the rule, which is also the name of the rule's key attribute.</param>
/// <param name="User">The key.</param>
/// <param name="IsBusy">Whether the key is asked more often than its rule allows. Otherwise, each refusal is wrong.</param>
internal sealed record LoadKey(string Durability, string User, bool IsBusy)
{
    /// <summary>The capacity of each bucket.</summary>
    public const int Capacity = 20;

    /// <summary>The permits that each bucket refills in a second.</summary>
    public const int PerSecond = 1;

    /// <summary>The requests per second for all keys of <see cref="All"/> together.</summary>
    public const int Rate = 210;

    private const int Users = 30;

    // A busy key is asked three times a second, and any other one every two seconds.
    private const int BusyTurns = 6;

    /// <summary>The rules for these keys.</summary>
    public static string Rules { get; } = string.Join('\n', ["version: 1", "rules:", .. Durabilities.Select(durability => $$"""
          - id: {{durability}}
            key: [{{durability}}]
            limit: { algorithm: token-bucket, capacity: {{Capacity}}, refill: {{PerSecond}}/s }
            durability: {{durability}}
            on-error: deny
        """)]);

    /// <summary>All keys, in the order in which they are asked.</summary>
    public static IReadOnlyList<LoadKey> All { get; } = [.. Durabilities.SelectMany(Keys).OrderBy(turn => turn.At).Select(turn => turn.Key)];

    /// <summary>The durabilities of rules.</summary>
    public static IReadOnlyList<string> Durabilities => ["memory", "persisted"];

    private static IEnumerable<(LoadKey Key, double At)> Keys(string durability) =>
        from isBusy in (bool[])[true, false]
        from user in Enumerable.Range(0, Users)
        let key = new LoadKey(durability, FormattableString.Invariant($"{(isBusy ? "busy" : "calm")}-{user}"), isBusy)
        from turn in Enumerable.Range(0, isBusy ? BusyTurns : 1)
        select (key, turn + ((double)user / Users));
}
