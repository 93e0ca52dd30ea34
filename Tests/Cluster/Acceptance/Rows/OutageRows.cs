using static Throttle.Tests.Cluster.Acceptance.Rows;

namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>The rule's <c>on-error</c> decides while a bucket cannot answer. Before and afterwards, the limit holds.</summary>
internal static class OutageRows
{
    public static IReadOnlyList<Row> All { get; } =
    [
        new("outage: fail open", [TwoEach], scene => PlayAsync(scene, throughInOutage: 3)),
        new("outage: fail closed", [$"{TwoEach}, on-error: deny"], scene => PlayAsync(scene, throughInOutage: 0)),

        // A single process whose memory is full has no other place to count.
        new(
            "outage: count locally",
            [$"{TwoEach}, on-error: local"],
            scene => PlayAsync(scene, throughInOutage: scene.HasCluster ? 2 : 3),
            Ability.OneProcess),
    ];

    private static async Task PlayAsync(Scene scene, int throughInOutage)
    {
        await scene.ExpectAsync(scene.Ann, calls: 2, through: 2);
        await scene.BeginOutageAsync();
        await scene.ExpectAsync(scene.Bob, calls: 3, throughInOutage);

        // A bucket that is known to be empty needs no store to refuse.
        await scene.ExpectAsync(scene.Ann, calls: 1, through: 0);
        await scene.EndOutageAsync();

        // Bob's calls in the outage were not counted.
        await scene.ExpectAsync(scene.Bob, calls: 3, through: 2);
        await scene.ExpectAsync(scene.Ann, calls: 1, through: 0);
    }
}
