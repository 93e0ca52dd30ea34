using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Testing;

/// <content>The limit and the state of a key, for each combination of plan, override, edit and purge.</content>
public abstract partial class EngineContract
{
    /// <summary>
    /// The key has used 100 under its plan. The limit is 1,000 a day, 2,000 under the plan <c>gold</c>, and a balance of 5,000 under <c>prepaid</c>.
    /// An edit adds 500 to each. The numbers are the permits left: without an edit, after one that keeps the use, after one that resets, and
    /// after a removal with a rollback.
    /// </summary>
    private static readonly (string Plan, string Override, long Unedited, long Kept, long Reset, long Back)[] Choices =
    [
        ("free", "none", 900, 1400, 1500, 900),
        ("gold", "none", 1900, 2400, 2500, 1900),
        ("prepaid", "none", 4900, 4900, 4900, 4900),
        ("free", "3000", 2900, 2900, 3000, 2900),
        ("gold", "3000", 2900, 2900, 3000, 2900),
        ("prepaid", "3000", 3000, 3000, 3000, 3000),
        ("free", "block", 0, 0, 0, 0),
        ("gold", "block", 0, 0, 0, 0),
        ("prepaid", "block", 0, 0, 0, 0),
        ("free", "ended", 900, 1400, 1500, 900),
        ("gold", "ended", 1900, 2400, 2500, 1900),
        ("prepaid", "ended", 4900, 4900, 4900, 4900),
    ];

    public static TheoryData<string, bool> EditsAndPurges => new()
    {
        { "none", false }, { "keep", false }, { "reset", false }, { "remove", false },
        { "none", true }, { "keep", true }, { "reset", true }, { "remove", true },
    };

    [Theory]
    [MemberData(nameof(EditsAndPurges))]
    public async Task Key_UnderEachPlanAndOverride_HasTheLimitAndStateOfTheTable(string edit, bool isPurged)
    {
        await using var engine = await StartAsync(Tariffs(0, OnChange.KeepUse));
        foreach (var (plan, own, _, _, _, _) in Choices)
        {
            await engine.Throttle.AcquireAsync(Choosing(plan, own, 100));
            if (own != "none")
            {
                var limit = own == "block" ? new BlockSpec() : LimitBy.FixedWindow("any", 3000, "1d").Limit;
                await engine.Rules.SetOverrideAsync(new("tariffs", $"{plan}-{own}", limit, EditNote.Program));
            }
        }

        await engine.SpreadOverridesAsync();
        await Task.WhenAll(Choices.Select(row => engine.Throttle.AcquireAsync(Choosing(row.Plan, row.Override, 0)).AsTask()));
        await engine.Rules.ReplaceAsync(
            edit == "remove" ? [] : [Tariffs(edit == "none" ? 0 : 500, edit == "reset" ? OnChange.Reset : OnChange.KeepUse)]);
        _ = isPurged ? await engine.Rules.PurgeAsync("tariffs") : null;
        _ = edit == "remove" ? await engine.Rules.ReplaceAsync([Tariffs(0, OnChange.KeepUse)]) : null;
        await Task.WhenAll(Choices.Where(row => row.Override == "ended")
            .Select(row => engine.Rules.RemoveOverrideAsync("tariffs", $"{row.Plan}-ended").AsTask()));
        await engine.SpreadOverridesAsync();

        foreach (var row in Choices)
        {
            var decision = await engine.Throttle.AcquireAsync(Choosing(row.Plan, row.Override, 0));
            var whole = decision.Rule!.Limit is CreditsSpec credits ? credits.Initial : decision.Limit;
            var left = edit switch { "none" => row.Unedited, "keep" => row.Kept, "reset" => row.Reset, _ => row.Back };
            Assert.Equal((row.Plan, row.Override, isPurged ? whole : left), (row.Plan, row.Override, decision.Remaining));
        }
    }

    [Theory]
    [InlineData("prepaid", true)]
    [InlineData("prepaid", false)]
    [InlineData(null, true)]
    [InlineData(null, false)]
    public async Task Credit_UnderAnOverrideWithAnotherAlgorithm_ReachesTheRestingBalance(string? plan, bool hadBalance)
    {
        await using var engine = await StartAsync(Tariffs(0, OnChange.CarryOver));
        var (throttle, start) = (engine.Throttle, hadBalance ? 4900 : 5000);
        await throttle.AcquireAsync(Choosing("prepaid", "vip", 5000 - start));
        await engine.Rules.SetOverrideAsync(new("tariffs", "prepaid-vip", LimitBy.FixedWindow("any", 3000, "1d").Limit, EditNote.Program));
        await engine.SpreadOverridesAsync();
        await throttle.AcquireAsync(Choosing("prepaid", "vip", 1000));
        async Task<(CreditOutcome, long)> BookAsync(IBucketOp<CreditResult> op) =>
            (await throttle.RunAsync("tariffs", "prepaid-vip", op))!.Value.Value is var result ? (result.Outcome, result.Balance) : default;

        Assert.Equal((CreditOutcome.TooMuch, start), await BookAsync(new CreditOp(100_000, "too much") { Plan = plan }));
        Assert.Equal((CreditOutcome.Added, start + 700), await BookAsync(new CreditOp(700, "order") { Plan = plan }));
        Assert.Equal((CreditOutcome.Repeated, start + 700), await BookAsync(new CreditOp(700, "order") { Plan = plan }));
        Assert.Equal((CreditOutcome.Added, start + 650), await BookAsync(new DebitOp(50, "chargeback") { Plan = plan }));

        Assert.Equal(2000, (await throttle.AcquireAsync(Choosing("prepaid", "vip", 0))).Remaining);
        await engine.Rules.RemoveOverrideAsync("tariffs", "prepaid-vip");
        await engine.SpreadOverridesAsync();
        Assert.Equal(start + 650, (await throttle.AcquireAsync(Choosing("prepaid", "vip", 0))).Remaining);
    }

    private static ThrottleRequest Choosing(string plan, string own, long cost) => new([("user", $"{plan}-{own}"), ("plan", plan)], cost);

    private static Rule Tariffs(long more, OnChange onChange) => LimitBy.FixedWindow("tariffs", 1000 + more, "1d", "user") with
    {
        OnChange = onChange,
        Plans = new("plan", [new("gold", LimitBy.FixedWindow("any", 2000 + more, "1d").Limit), new("prepaid", new CreditsSpec(100_000, 5000 + more))]),
    };
}
