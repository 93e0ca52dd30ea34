namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>A place of a <c>concurrency</c> rule is held exactly as long as the handler runs, or the response body.</summary>
internal static class LeaseRows
{
    private const string TwoAtATime = "id: api, key: [user], limit: { algorithm: concurrency, limit: 2, lease: 1m }";

    public static IReadOnlyList<Row> All { get; } =
    [
        new("lease: lasts as long as the handler", [TwoAtATime], async scene =>
        {
            var slow = scene.Ann with { WorkSeconds = 2 };
            await scene.ExpectAsync(slow, calls: 3, through: 2);
            await scene.PassAsync(1.9m);
            await scene.ExpectAsync(slow, calls: 1, through: 0);
            await scene.PassAsync(0.1m);
            await scene.ExpectAsync(slow, calls: 3, through: 2);
        }, Ability.Leases),

        new("lease: waiting callers take turns", [TwoAtATime], async scene =>
        {
            await scene.SendAtOnceAsync(scene.Ann with { Waits = true, WorkSeconds = 2 }, calls: 12);
            await scene.FinishAsync();
            Assert.Equal([0, 0, 2, 2, 4, 4, 6, 6, 8, 8, 10, 10], scene.Seconds);
        }, Ability.Leases, Ability.Waiting),
    ];
}
