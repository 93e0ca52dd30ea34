namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>All rows of the table.</summary>
internal static class Rows
{
    /// <summary>The rule of most rows: each user has two permits, and no permit comes back during a scene. A cluster persists it.</summary>
    public const string TwoEach = "id: api, key: [user], limit: { algorithm: token-bucket, capacity: 2, refill: 1/h }";

    public const string OneASecond = "limit: { algorithm: gcra, burst: 1, rate: 1/s }";

    public static IReadOnlyList<Row> All { get; } =
        [.. FieldRows.All, .. TwoRuleRows.All, .. WaitingRows.All, .. LeaseRows.All, .. OutageRows.All, .. UsageRows.All];

    /// <summary>Returns the field <c>limit</c> of a token bucket that gains no permit during a scene.</summary>
    public static string Permits(int capacity) => $"limit: {{ algorithm: token-bucket, capacity: {capacity}, refill: 1/h }}";
}
