using Throttle.Core.Usage;
using static Throttle.Tests.Cluster.Acceptance.Rows;

namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>The usage counts each request once, and agrees with the handler.</summary>
internal static class UsageRows
{
    public static IReadOnlyList<Row> All { get; } =
    [
        new("usage: allowed and refused", [TwoEach], scene => PlayAsync(scene, scene.Ann, allowed: 2, refused: 3)),

        new("usage: callers that wait", [$"id: api, key: [user], {OneASecond}"],
            scene => PlayAsync(scene, scene.Ann with { Waits = true }, allowed: 4, refused: 0), Ability.Waiting),

        new("usage: waiting under two rules", [$"id: api, key: [user], {Permits(9)}", $"id: second, {OneASecond}"],
            scene => PlayAsync(scene, scene.Ann with { Waits = true }, allowed: 4, refused: 0), Ability.Waiting, Ability.TwoRules),
    ];

    private static async Task PlayAsync(Scene scene, Caller caller, int allowed, int refused)
    {
        var before = await scene.UsageAsync(Row.FirstRule);
        await scene.SendAsync(caller, allowed + refused);
        await scene.FinishAsync();
        var after = await scene.UsageAsync(Row.FirstRule);

        Assert.Equal(allowed, scene.Seconds.Length);
        Assert.Equal(new UsageCounts(allowed, refused, ShadowRefused: 0, Errors: 0, Permits: allowed), after - before);
    }
}
