namespace Throttle.Tests.Harness.Programs;

/// <summary>Rules as users write them. The attribute <c>t</c> chooses among them.</summary>
internal static class TrafficRules
{
    public const string Yaml = """
        version: 1
        rules:
          - { id: one, match: { t: [one, two] }, key: [user], limit: { algorithm: token-bucket, capacity: 10000000, refill: 10000000/m } }
          - { id: two, match: { t: two }, key: [user], limit: { algorithm: token-bucket, capacity: 20000000, refill: 20000000/m } }
          - { id: burst, match: { t: api }, key: [user], limit: { algorithm: token-bucket, capacity: 2000, refill: 1000/s } }
          - { id: daily, match: { t: api }, key: [user], limit: { algorithm: fixed-window, limit: 10000, calendar: day } }
          - { id: budget, match: { t: hold }, key: [user], limit: { algorithm: fixed-window, limit: 1000000000, calendar: day } }
          - { id: slow, match: { t: slow }, key: [user], limit: { algorithm: token-bucket, capacity: 1000, refill: 1/d }, durability: memory }
        """;

    public static string[] Acquire(string kind) => ["THROTTLE.ACQUIRE", "ATTR", "t", kind, "user", ClosedLoop.Key];
}
