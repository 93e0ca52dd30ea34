using static Throttle.Tests.Cluster.Acceptance.Rows;

namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>A request takes its permits from both rules, or from neither.</summary>
internal static class TwoRuleRows
{
    public static IReadOnlyList<Row> All { get; } =
    [
        new("two rules: the first refuses for free", [TwoEach, $"id: second, {Permits(3)}"], async scene =>
        {
            await scene.ExpectAsync(scene.Ann, calls: 5, through: 2);
            await scene.ExpectAsync(scene.Bob, calls: 2, through: 1);
        }, Ability.TwoRules),

        new("two rules: the second refuses for free", [TwoEach, $"id: second, {OneASecond}"], async scene =>
        {
            await scene.ExpectAsync(scene.Ann, calls: 4, through: 1);
            await scene.PassAsync(1);
            await scene.ExpectAsync(scene.Ann, calls: 2, through: 1);
            await scene.PassAsync(1);
            await scene.ExpectAsync(scene.Ann, calls: 1, through: 0);
        }, Ability.TwoRules),
    ];
}
