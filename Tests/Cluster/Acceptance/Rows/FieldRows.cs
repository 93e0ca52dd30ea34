using Throttle.Core.Rules;
using static Throttle.Tests.Cluster.Acceptance.Rows;

namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>At least one row for each field of a rule.</summary>
internal static class FieldRows
{
    private const string Plans = """
        limit: { by: plan, default: { algorithm: fixed-window, limit: 2, window: 1h },
          pro: { algorithm: fixed-window, limit: 5, window: 1h }, ended: { algorithm: block } }
        """;

    /// <summary>The fields that no caller of these ways in can observe, with the reason.</summary>
    public static IReadOnlyDictionary<string, string> WithoutEffect { get; } = new Dictionary<string, string>
    {
        ["deliver"] = "It concerns queued work, which has no caller at a handler. DrainContract and WebhookTests observe it.",
        ["across-regions"] = "It changes nothing within one region. RegionTests observe it with several.",
    };

    public static IReadOnlyList<Row> All { get; } =
    [
        new("id: only the named rule is asked", [TwoEach, $"id: other, key: [user], {Permits(1)}"], async scene =>
        {
            await scene.ExpectAsync(scene.Ann with { NamesRule = true }, calls: 4, through: 2);
        }, Ability.Naming),

        new("match: other requests pass", [$"{TwoEach}, match: {{ plan: free }}"], async scene =>
        {
            await scene.ExpectAsync(scene.Ann with { Plan = "pro" }, calls: 4, through: 4);
            await scene.ExpectAsync(scene.Ann with { Plan = "free" }, calls: 4, through: 2);
        }, Ability.Matching),

        new("key: each value has its own limit", [TwoEach], async scene =>
        {
            await scene.ExpectAsync(scene.Ann, calls: 4, through: 2);
            await scene.ExpectAsync(scene.Bob, calls: 4, through: 2);
        }),

        new("key: converted values share one", [$"id: api, key: [user|lower], {Permits(2)}"], async scene =>
        {
            await scene.ExpectAsync(scene.Customer("Ann"), calls: 1, through: 1);
            await scene.ExpectAsync(scene.Customer("ANN"), calls: 3, through: 1);
        }),

        new("limit: a burst, then the rate", ["id: api, key: [user], limit: { algorithm: gcra, burst: 3, rate: 1/s }"], async scene =>
        {
            await scene.ExpectAsync(scene.Ann, calls: 5, through: 3);
            await scene.PassAsync(0.9m);
            await scene.ExpectAsync(scene.Ann, calls: 1, through: 0);
            await scene.PassAsync(0.1m);
            await scene.ExpectAsync(scene.Ann, calls: 2, through: 1);
        }),

        new("limit: the plan chooses it", [$"id: api, key: [user], {Plans}"], async scene =>
        {
            await scene.ExpectAsync(scene.Ann, calls: 6, through: 2);
            await scene.ExpectAsync(scene.Bob with { Plan = "pro" }, calls: 6, through: 5);
            await scene.ExpectAsync(scene.Customer("cy") with { Plan = "ended" }, calls: 2, through: 0);
        }),

        new("limit: a former plan does not last", [$"id: api, key: [user], {Plans}"], async scene =>
        {
            await scene.ExpectAsync(scene.Ann with { Plan = "pro" }, calls: 1, through: 1);
            await scene.ExpectAsync(scene.Ann, calls: 4, through: 1);
        }),

        new("cost: a number", [$"id: api, key: [user], cost: 2, {Permits(5)}"], async scene =>
        {
            await scene.ExpectAsync(scene.Ann, calls: 4, through: 2);
        }),

        new("cost: an attribute", [$"id: api, key: [user], cost: words, {Permits(10)}"], async scene =>
        {
            await scene.ExpectAsync(scene.Ann with { Words = "4" }, calls: 3, through: 2);
            await scene.ExpectAsync(scene.Ann with { Words = "1" }, calls: 3, through: 2);
        }),

        new("mode: off refuses nobody", [$"{TwoEach}, mode: off"], async scene =>
        {
            await scene.ExpectAsync(scene.Ann, calls: 4, through: 4);
            await scene.EditAsync(TwoEach);
            await scene.ExpectAsync(scene.Ann, calls: 4, through: 2);
        }),

        new("mode: shadow only counts", [$"{TwoEach}, mode: shadow"], async scene =>
        {
            await scene.ExpectAsync(scene.Ann, calls: 4, through: 4);
            await scene.EditAsync(TwoEach);
            await scene.ExpectAsync(scene.Ann, calls: 1, through: 0);
        }),

        new("on-error: deny needs an outage", [$"{TwoEach}, on-error: deny"], async scene =>
        {
            await scene.ExpectAsync(scene.Ann, calls: 4, through: 2);
            await scene.BeginOutageAsync();
            await scene.ExpectAsync(scene.Bob, calls: 2, through: 0);
        }),

        new("on-change: additive adds the growth", [$"{TwoEach}, on-change: additive"], async scene =>
        {
            await scene.ExpectAsync(scene.Ann, calls: 3, through: 2);
            await scene.EditAsync($"id: api, key: [user], {Permits(5)}, on-change: additive");
            await scene.ExpectAsync(scene.Ann, calls: 5, through: 3);
        }),

        new("durability: memory needs no store", [$"{TwoEach}, durability: memory"], async scene =>
        {
            await scene.BeginOutageAsync();
            await scene.ExpectAsync(scene.Ann, calls: 4, through: 2);
        }, Ability.Store),

        new("instead-of: replaces the rule", [TwoEach, $"id: pro, match: {{ plan: pro }}, instead-of: [api], {Permits(4)}"], async scene =>
        {
            await scene.ExpectAsync(scene.Ann with { Plan = "pro" }, calls: 5, through: 4);
            await scene.ExpectAsync(scene.Ann, calls: 3, through: 2);
        }, Ability.Matching),

        new("prefetch: admits nobody twice", [$"id: api, key: [user], durability: memory, prefetch: 4, {Permits(16)}"], async scene =>
        {
            for (var call = 0; call < 24; call++)
            {
                await scene.SendAsync(scene.Ann, calls: 1);
                await scene.PassAsync(0.01m);
            }

            // A client may still hold a quarter of the limit when the bucket refuses.
            Assert.InRange(scene.Seconds.Length, 12, 16);
        }),

        new("prefetch: a small burst passes", [$"id: api, key: [user], durability: memory, prefetch: 4, {Permits(100)}"], async scene =>
        {
            await scene.ExpectAsync(scene.Ann, calls: 12, through: 12);
        }),

        new("percent: only its keys are limited", [$"{TwoEach}, percent: 50"], async scene =>
        {
            var customers = Enumerable.Range(0, 100).Select(number => scene.Customer($"c{number}"));
            var byShare = customers.ToLookup(customer => KeyShare.Contains(customer.User, percent: 50));
            await scene.ExpectAsync(byShare[true].First(), calls: 4, through: 2);
            await scene.ExpectAsync(byShare[false].First(), calls: 4, through: 4);
        }),

        new("buckets: a rename keeps the use", [$"id: old, key: [user], {Permits(3)}"], async scene =>
        {
            await scene.TakeElsewhereAsync("old", scene.Ann, permits: 2);
            await scene.EditAsync($"id: api, buckets: old, key: [user], {Permits(3)}");
            await scene.ExpectAsync(scene.Ann, calls: 3, through: 1);
        }),

        new("only-by-name: limits when named", [$"{TwoEach}, only-by-name: true"], async scene =>
        {
            await scene.ExpectAsync(scene.Ann with { NamesRule = true }, calls: 4, through: 2);
        }, Ability.Naming),

        new("only-by-name: other requests pass", [$"{TwoEach}, only-by-name: true"], async scene =>
        {
            await scene.ExpectAsync(scene.Ann, calls: 4, through: 4);
        }, Ability.Matching),

        new("overflow: the other rule pays", [$"{TwoEach}, overflow: spare", $"id: spare, only-by-name: true, key: [user], {Permits(3)}"],
            scene => scene.ExpectAsync(scene.Ann, calls: 7, through: 5)),
    ];
}
