namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>Every rule holds at the instant when a caller goes, and nobody waits longer than the rules demand.</summary>
internal static class WaitingRows
{
    private const string EachTenSeconds = "{ algorithm: gcra, burst: 1, rate: 1/10s }";
    private const string OneInTenSeconds = $"id: api, key: [user], limit: {EachTenSeconds}";

    private static readonly string[] TwoLogs =
    [
        "id: api, key: [user], limit: { algorithm: sliding-log, limit: 5, window: 1s }",
        "id: second, key: [user], limit: { algorithm: sliding-log, limit: 20, window: 10s }",
    ];

    private static readonly string[] BucketAndWindow =
    [
        "id: api, key: [user], limit: { algorithm: token-bucket, capacity: 5, refill: 5/s }",
        "id: second, key: [user], limit: { algorithm: fixed-window, limit: 10, window: 10s }",
    ];

    private static readonly string[] SharedLog = [OneInTenSeconds, "id: second, limit: { algorithm: sliding-log, limit: 2, window: 1s }"];

    private static readonly string[] SharedBucket =
        [OneInTenSeconds, "id: second, limit: { algorithm: token-bucket, capacity: 2, refill: 1/s }"];

    public static IReadOnlyList<Row> All { get; } =
    [
        new("waiting: one rule", ["id: api, key: [user], limit: { algorithm: token-bucket, capacity: 2, refill: 2/s }"], async scene =>
        {
            await scene.SendAtOnceAsync(scene.Ann with { Waits = true }, calls: 6);
            await scene.FinishAsync();
            Assert.Equal([0, 0, 0.5m, 1, 1.5m, 2], scene.Seconds);
        }, Ability.Waiting),

        new("waiting: too long is refused for free", [OneInTenSeconds], async scene =>
        {
            await scene.SendAsync(scene.Ann with { Waits = true }, calls: 6);
            await scene.PassAsync(40);
            await scene.SendAsync(scene.Ann, calls: 1);
            Assert.Equal([0, 10, 20, 30, 40], scene.Seconds);
        }, Ability.Waiting),

        new("waiting: blocked meanwhile", [WithTrial(EachTenSeconds)], async scene =>
        {
            await scene.SendAsync(scene.Ann with { Waits = true, Plan = "trial" }, calls: 3);
            await scene.PassAsync(15);
            await scene.EditAsync(WithTrial("{ algorithm: block }"));
            await scene.FinishAsync();
            Assert.Equal([0, 10], scene.Seconds);
        }, Ability.Waiting, Ability.Recalling),

        new("waiting: two logs", TwoLogs, async scene =>
        {
            await scene.SendAtOnceAsync(scene.Ann with { Waits = true }, calls: 60);
            await scene.FinishAsync();
            Bounds.OfSlidingLog(scene.Seconds, limit: 5, window: 1);
            Bounds.OfSlidingLog(scene.Seconds, limit: 20, window: 10);
            Bounds.OfBatch(scene.Seconds, calls: 60, earliestEnd: 23);
        }, Ability.Waiting, Ability.TwoRules),

        new("waiting: a bucket and a window", BucketAndWindow, async scene =>
        {
            await scene.SendAsync(scene.Ann with { Waits = true }, calls: 30);
            await scene.FinishAsync();
            Bounds.OfTokenBucket(scene.Seconds, capacity: 5, perSecond: 5);
            Bounds.OfFixedWindow(scene.Seconds, limit: 10, window: 10);
            Bounds.OfBatch(scene.Seconds, calls: 30, earliestEnd: 21);
        }, Ability.Waiting, Ability.TwoRules),

        new("waiting: a slow key and a shared log", SharedLog, async scene =>
        {
            await PlaySlowKeyAsync(scene);
            Bounds.OfSlidingLog(scene.Seconds, limit: 2, window: 1);
        }, Ability.Waiting, Ability.TwoRules),

        new("waiting: a slow key and a shared bucket", SharedBucket, async scene =>
        {
            await PlaySlowKeyAsync(scene);
            Bounds.OfTokenBucket(scene.Seconds, capacity: 2, perSecond: 1);
        }, Ability.Waiting, Ability.TwoRules),
    ];

    private static string WithTrial(string limit) =>
        $"id: api, key: [user], limit: {{ by: plan, default: {EachTenSeconds}, trial: {limit} }}";

    /// <summary>Ann's calls wait long for her own rule. Bob must not wait for them, and two newcomers meet her second call.</summary>
    private static async Task PlaySlowKeyAsync(Scene scene)
    {
        await scene.SendAsync(scene.Ann with { Waits = true }, calls: 3);
        await scene.ExpectAsync(scene.Bob with { Waits = true }, calls: 1, through: 1);
        await scene.PassAsync(9.5m);
        await scene.SendAsync(scene.Customer("cy") with { Waits = true }, calls: 1);
        await scene.SendAsync(scene.Customer("dan") with { Waits = true }, calls: 1);
        await scene.FinishAsync();
        Bounds.OfTokenBucket(scene.SecondsOf(scene.Ann), capacity: 1, perSecond: 0.1m);
        Bounds.OfBatch(scene.Seconds, calls: 6, earliestEnd: 20);
    }
}
